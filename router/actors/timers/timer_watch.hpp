/// Checks in a simulation that a `timer_queue` forgets no timer. A forgotten one would fire with the
/// next change of master, which hides the bug from checks at the end of a run. The watch sees only
/// the queue's reads and writes, and remembers each timer until they show that its row is gone.
#pragma once

#include "router/actors/timers/moment.hpp"
#include "router/actors/timers/timer_queue.hpp"

#include <cstddef>
#include <functional>
#include <map>
#include <set>
#include <string>

namespace troupe::router {

class timer_watch {
public:
  void found(slot in, const std::string& key) { slots_[in].found.insert(key); }
  void keep_only(const std::function<bool(slot)>& is_here);

  void scan_begins(slot in);
  /// `page` is null if the read has failed.
  void scan_ends(slot in, const std::string& from, const storage::row_page* page);

  void firing_begins(slot in) { unanswered_.insert(in); }
  void firing_ends(slot in, const storage::conditional_write& what, bool is_done);

  /// Asserts that `queue` will come to each timer. Call it between two events.
  void check(const timer_queue& queue, moment at) const;

  [[nodiscard]] std::size_t size() const { return slots_.size(); }

private:
  struct timer_keys {
    std::set<std::string> found;   // Since the last scan began, which may lack them.
    std::set<std::string> earlier; // A page without them proves that they are gone.
    bool is_scanned = false;       // False if the slot has left since the scan began.
  };

  void end_request(slot in);

  std::map<slot, timer_keys> slots_;
  std::multiset<slot> unanswered_;
};

} // namespace troupe::router
