/// Notices event loops that an actor keeps busy for too long, or that hang.
///
/// A handler cannot be interrupted, and everything else on its loop waits for it. Leases
/// and heartbeats of the node last for a few hundred milliseconds only.
#pragma once

#include "actors/base/time.hpp"
#include "actors/engine/asio_loop.hpp"

#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <functional>
#include <mutex>
#include <thread>
#include <vector>

namespace troupe::actors {

/// A thread that reports actors that block their event loop. Runs until it is destroyed.
class turn_watchdog {
public:
  /// Receives the actor's name, once for each overlong run. Called on the watchdog's thread.
  using report = std::function<void(const char* actor)>;

  /// Reports actors that run for `turn_max` without a pause, even if they never return. Checks
  /// every 4 * `turn_max`, and reports the last such actor of each loop.
  /// @pre `loops` outlives the watchdog.
  turn_watchdog(const event_loops& loops, duration turn_max, report tell);

private:
  struct sight {
    std::uint64_t seen = 0; // The number of the actor run that was last seen.
    std::uint64_t told = 0; // The number of the run that was last reported.
  };

  void watch(const std::stop_token& stop);
  void look();

  const event_loops& loops_;
  duration turn_max_;
  report tell_;
  std::vector<sight> last_; // Each loop has one.
  std::mutex mutex_;
  std::condition_variable_any never_;
  std::jthread thread_; // Last, because it uses the other members.
};

// -- Hang detection. A probe is a small task posted to a loop. Unanswered probe intervals are
// counted instead of timed, so a process that was paused as a whole does not seem to hang.

inline constexpr auto probe_interval = std::chrono::seconds{1};

/// Registers `x` for probing. With `may_hang`, only `has_hanging_loop` reports a hang of `x`.
/// `event_loops` adds its own loops (app loops with `may_hang`), and removes them before they end.
void add_probed_loop(event_loop& x, bool may_hang);
void remove_probed_loop(const event_loop& x);

/// Probes the registered loops; call it once per `probe_interval`. Returns the longest time for
/// which a loop without `may_hang` has not answered.
[[nodiscard]] std::chrono::seconds probe_loops();

/// Whether any loop has not answered for about 5 seconds. Any thread may call this.
[[nodiscard]] bool has_hanging_loop();

} // namespace troupe::actors
