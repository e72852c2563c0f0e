/// Notices actors that keep a loop busy for too long.
///
/// A handler cannot be interrupted, and everything else on its loop waits for it. Leases
/// and heartbeats of the node last for a few hundred milliseconds only.
#pragma once

#include "actors/base/time.hpp"
#include "actors/engine/asio_loop.hpp"

#include <condition_variable>
#include <functional>
#include <mutex>
#include <thread>
#include <vector>

namespace troupe::actors {

class turn_watchdog {
public:
  /// Receives the name of the actor, once for each time that it holds its loop. Called on
  /// the watchdog's thread.
  using report = std::function<void(const char* actor)>;

  /// Reports actors that run for `turn_max` without a pause, at most the same time later.
  /// @pre `loops` outlives it.
  turn_watchdog(const event_loops& loops, duration turn_max, report tell);

private:
  struct sight {
    event_loop::activity what;
    bool told = false;
  };

  void watch(const std::stop_token& stop, duration interval);
  void look();

  const event_loops& loops_;
  report tell_;
  std::vector<sight> last_; // Of each loop.
  std::mutex mutex_;
  std::condition_variable_any never_;
  std::jthread thread_; // Last, because it uses the other members.
};

} // namespace troupe::actors
