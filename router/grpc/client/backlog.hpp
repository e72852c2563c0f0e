/// The calls that wait at the node, because their server has as many as it can take.
///
/// An overloaded server would begin each call shortly before its deadline, and finish none in time.
/// So a call is refused when too little of its time is left, or on arrival if the queue moves too
/// slowly for it. Messages have long deadlines and are retried, so they get only every fourth place
/// while calls wait. Does no I/O. Not thread-safe. Cost: O(1), and `take_overdue` O(calls).
#pragma once

#include "actors/base/error.hpp"
#include "actors/base/time.hpp"

#include <cstddef>
#include <deque>
#include <functional>
#include <vector>

namespace troupe::router::grpc {

struct wait_terms {
  time_point deadline;
  bool is_message = false; ///< An outbox delivers it.
  duration usual{};        ///< How long the server usually takes to answer it.
  bool is_resumed = false; ///< The server has worked on it already, so it goes first.
};

class backlog {
public:
  /// Sends the call, or refuses it with the error. The user of the backlog calls it once.
  using continuation = std::function<void(const error&)>;

  struct released {
    continuation then;
    error why; ///< None: send the call.
  };

  /// Fails with ec::busy, and keeps nothing, if the call would wait too long.
  [[nodiscard]] error add(const wait_terms& terms, continuation then, time_point now);

  /// Removes the call that is next. @pre `!empty()`, and the server has room.
  [[nodiscard]] released take(time_point now);

  /// Removes the calls that have waited too long.
  [[nodiscard]] std::vector<released> take_overdue(time_point now);

  [[nodiscard]] bool empty() const { return calls_.empty() && messages_.empty(); }

private:
  struct entry {
    time_point until;
    continuation then;
  };

  void measure(time_point now);

  std::deque<entry> calls_;
  std::deque<entry> messages_;
  std::size_t calls_in_a_row_ = 0;
  duration pace_{}; // Between two calls that leave for the server. 0: unknown.
  time_point counted_since_;
  duration::rep counted_ = 0;
};

} // namespace troupe::router::grpc
