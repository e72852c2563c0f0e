/// Buffers the events that a node has yet to write to the journal, the cluster's event log. Merges
/// bursts of one kind: if 100 nodes die at once, the journal has one event that names them.
/// Does no I/O. Not thread-safe. Events beyond `waiting_max` are dropped; merged events count them.
#pragma once

#include "monitor/journal/event.hpp"

#include <cstddef>
#include <map>
#include <vector>

namespace troupe::monitor {

class journal_queue {
public:
  static constexpr auto waiting_max = std::size_t{1'000}; ///< Capacity, in events.
  /// If a batch would have more events of one kind than this, they become one event.
  static constexpr auto alike_max = std::size_t{10};

  void add(journal_event x);

  /// Returns what to store next: the same events until `stored` is called, so that a
  /// repeated write can be recognised. Empty if there is nothing to do.
  [[nodiscard]] const std::vector<journal_event>& batch();

  void stored() { batch_.clear(); } ///< Call it when `batch()` is written.

  [[nodiscard]] bool empty() const { return batch_.empty() && waiting_.empty(); }

private:
  std::vector<journal_event> waiting_;
  std::map<event_kind, std::size_t> uncounted_; // Events that were not kept.
  std::vector<journal_event> batch_;
};

} // namespace troupe::monitor
