/// Garbage-collects *receipts*: replies that entities (persistent actors) store to deduplicate
/// retried messages. A pass pages through the receipts of some hash slots, and deletes those whose
/// senders retry no more. The next pass repeats what fails. Writes are conditional, so two nodes
/// may sweep the same slot.
/// Not thread-safe. Cost: a pass makes one search for each slot. For each page, it makes one read
/// for each slot of senders, and one read and one write for each slot of receivers. The receipt
/// of a job costs one more read.
#pragma once

#include "actors/base/noncopyable.hpp"
#include "router/actors/outbox/receipts.hpp"
#include "storage/model/row_scan.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <utility>
#include <vector>

namespace troupe::router {

class receipt_sweep : public noncopyable {
public:
  struct tools { ///< Storage access and callbacks.
    row_reader read;
    std::function<void(data_write_request, rows_answered)> write;
    /// Whether senders that never acknowledge have had the time to repeat their calls.
    std::function<bool()> are_repeats_over;
    std::function<void(std::size_t receipt_count)> deleted; ///< Reports each deletion.
  };

  explicit receipt_sweep(tools with) : with_{std::move(with)} {}

  /// Starts a pass over the receipts due by `wall_ms` (Unix time), unless a pass is under way.
  /// The callbacks given to `read` and `write` must not run after this object is destroyed.
  void begin(std::vector<storage::slot_range> slots, std::uint64_t wall_ms);

private:
  struct due_list {
    storage::scan_place at;
    std::uint64_t version = 0;
    std::vector<receipt> receipts;
  };

  void read_page();
  void take(const storage::row_page& page);
  void delete_acknowledged(
    const std::vector<due_list>& lists, const std::vector<sender_state>& states);
  void delete_lists(const std::vector<due_list>& lists, const receipt_horizon& horizon);
  void step_ended();

  tools with_;
  std::vector<storage::slot_range> unread_; // The last one is being read,
  std::string from_;                        // from this key of its first slot.
  std::string due_below_;
  std::size_t steps_ = 0; // Under way, of one page.
};

} // namespace troupe::router
