/// Holds the lanes (ordered queues of the outbox) whose first message a provider had no room for,
/// and says when they try again. Such a message has not failed, so it does not back off.
///
/// Lanes with the same `name` compete for the same places. Two try again whenever an attempt of
/// that name ends. Other shards free places too, so at least one tries every `poll_interval`, and
/// twice as many each time that none was refused.
/// Does no I/O. Not thread-safe. Cost: O(log lanes), and `take` and `wake_at` O(names) more.
#pragma once

#include "actors/base/time.hpp"
#include "router/actors/outbox/outbox_keys.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace troupe::router {

class waiting_room {
public:
  static constexpr auto poll_interval = duration{std::chrono::milliseconds{100}};

  /// Returns a ticket, never 0.
  [[nodiscard]] std::uint64_t
  enter(const std::string& name, message_place lane, time_point now);
  /// Ignores a ticket that `take` has ended.
  void leave(std::uint64_t ticket);

  /// An attempt of this name has ended, which had a place.
  void freed(const std::string& name);

  /// Removes the lanes that try again now, the earliest first.
  [[nodiscard]] std::vector<message_place> take(time_point now);
  [[nodiscard]] time_point wake_at() const;
  [[nodiscard]] bool empty() const { return queues_.empty(); }

private:
  struct queue {
    std::map<std::uint64_t, message_place> lanes{}; // By ticket.
    time_point poll_at;
    std::size_t due_count = 0;
    std::size_t poll_count = 0; // Of the last poll. 0: a lane was refused since.
  };

  std::map<std::string, queue> queues_; // None is empty after `take`.
  std::uint64_t last_ticket_ = 0;
};

} // namespace troupe::router
