/// A *chain* is a run of turns (method executions) of one entity that a worker gets together. Only
/// the first turn is due; the others are sent ahead, on the guess that they will be next.
/// `sent_chain` holds the answers until their turns are due. Not thread-safe.
#pragma once

#include "actors/base/error.hpp"
#include "actors/base/time.hpp"
#include "router/calls/call.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace troupe::router::grpc {

/// The serialized `Effects`, or none if the worker has skipped the turn. An exception of the method
/// is ec::internal, and a worker that is gone gives ec::unreachable or ec::link_lost.
using turn_answer = expected<std::optional<std::string>>;

/// @pre `x.arrived.taken_at` is set.
[[nodiscard]] inline time_point deadline_of(const invocation& x) {
  return *x.arrived.taken_at + x.remaining;
}

/// Names a turn, and the state that it has left in the worker.
struct turn_token {
  std::uint64_t stream = 0; ///< Counts the streams to a worker. 0: a unary call.
  std::uint32_t id = 0;
};

class sent_chain {
public:
  using receiver = std::function<void(turn_answer)>;

  turn_token first;
  bool keeps_state = false; ///< The worker keeps the state that the chain leaves.
  std::vector<std::shared_ptr<const invocation>> calls; ///< One for each turn.

  /// Passes the answer of a turn to `to`, now or later. @pre no other turn is awaited.
  void await(std::size_t index, receiver to);

  /// Answers the next turn. @pre `!is_complete()`.
  void answered(turn_answer x, time_point now);
  /// Answers the next turn with `why`, and skips the others. @pre `!is_complete()`.
  void cut(const error& why, time_point now);

  [[nodiscard]] std::size_t answer_count() const { return answers_.size(); }
  [[nodiscard]] bool is_complete() const { return answers_.size() == calls.size(); }
  /// How long the worker has taken for the turns after the first.
  [[nodiscard]] duration spread() const { return last_at_ - first_at_; }

private:
  std::vector<turn_answer> answers_;
  std::size_t held_bytes_ = 0;
  bool has_overflowed_ = false;
  std::size_t awaited_ = 0;
  receiver receiver_;
  time_point first_at_;
  time_point last_at_;
};

} // namespace troupe::router::grpc
