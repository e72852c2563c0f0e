/// Decides whether a server of a group is up.
///
/// Failed requests and failed probes take it down. A server that is probed comes up again
/// after enough successful probes. Any other one is tried with a single request after
/// `fail_timeout`. In both cases, it is also up as soon as it answers a request that it was
/// sent while it was down.
///
/// Does no I/O and is not thread-safe.
#pragma once

#include "actors/base/time.hpp"
#include "router/front/routes/group.hpp"

#include <cstdint>

namespace troupe::router::front {

class server_health {
public:
  server_health(const front_server& server, const front_group& group)
      : max_fails_{server.fail_timeout.count() > 0 ? server.max_fails : 0},
        fail_timeout_{server.fail_timeout}, probe_fails_{group.probe_fails},
        probe_passes_{group.probe_passes}, is_probed_{group.probe != probe_kind::none} {}

  /// Takes over what a former configuration has learned about the same server.
  void resume(const server_health& former);

  [[nodiscard]] bool is_up() const { return up_; }

  /// When the server should be tried with a request.
  [[nodiscard]] time_point trial_at() const { return trial_at_; }

  /// A request tries it. Others wait for the outcome.
  void trial_began(time_point now) { trial_at_ = now + fail_timeout_; }

  // These return whether `is_up` has changed.

  /// It has answered a request of the time `asked`.
  [[nodiscard]] bool answered(time_point asked);
  [[nodiscard]] bool failed(time_point now);
  [[nodiscard]] bool probed(bool passed, time_point now);

  /// Another front has found it down, and a probe of ours has failed too.
  [[nodiscard]] bool confirmed_down(time_point now) { return up_ && go_down(now); }

private:
  bool go_up();
  bool go_down(time_point now);

  std::uint32_t max_fails_;
  duration fail_timeout_;
  std::uint32_t probe_fails_;
  std::uint32_t probe_passes_;
  bool is_probed_;

  bool up_ = true;
  time_point down_since_{};
  time_point trial_at_ = time_point::max();
  std::uint32_t fails_ = 0; // Since `first_fail_`.
  time_point first_fail_{};
  std::uint32_t probes_in_row_ = 0; // Those that speak against the present state.
};

} // namespace troupe::router::front
