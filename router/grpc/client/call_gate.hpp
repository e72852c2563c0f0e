/// An adaptive limit on the unary calls of one method that are under way at one server.
///
/// A unary call does not show whether it waits for the server's thread, or for something slow that
/// many calls can wait for at once. So there is no limit until the server collapses: for half a
/// second, most calls run into their deadlines, and none is quick. The limit then shrinks with each
/// timeout, and grows again while calls end in time. Calls beyond it wait in a `backlog`.
/// Does no I/O. Not thread-safe.
#pragma once

#include "router/calls/admission.hpp"
#include "router/grpc/client/backlog.hpp"

#include <cstddef>
#include <optional>

namespace troupe::router::grpc {

class call_gate {
public:
  /// Counts a call as under way, if there is room. Otherwise use `wait`.
  [[nodiscard]] bool enter();

  /// Queues a call. Fails as `backlog::add`. A call that may go on counts as under way.
  [[nodiscard]] error wait(wait_terms terms, backlog::continuation then, time_point now);

  /// Reports the end of a call that was under way. Both continue the calls that get room.
  void ended(time_point sent_at, time_point deadline, time_point now);
  void withdrawn(time_point now); ///< It was not sent, or says nothing about the load.

  /// Refuses the calls that have waited too long. Call it regularly while calls wait.
  void tick(time_point now);

  [[nodiscard]] bool has_waiting_calls() const { return !waiting_.empty(); }
  [[nodiscard]] std::optional<std::size_t> limit() const { return limit_; }

private:
  struct period {
    time_point since{};
    std::size_t answers = 0;
    duration answers_time{};
    std::size_t timeouts = 0;
    std::size_t peak = 0; // Of the calls under way.
    bool has_quick_answer = false;
  };

  [[nodiscard]] bool has_room() const { return !limit_ || under_way_ < *limit_; }
  void count();
  void end_period(time_point now);
  [[nodiscard]] bool is_as_quick_as_ever(const period& x);

  std::optional<std::size_t> limit_;
  std::size_t under_way_ = 0;
  period period_;
  int calm_periods_ = 0;
  std::optional<duration> best_mean_; // Of the periods with few timeouts.
  usual_time usual_;
  backlog waiting_;
  bool is_releasing_ = false;
};

} // namespace troupe::router::grpc
