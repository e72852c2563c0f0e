/// Tracks the suspended methods of one service object that wait for the end of a `sleep`, or for a
/// result from another thread or actor. Enforces their deadlines.
#pragma once

#include "actors/base/noncopyable.hpp"
#include "router/calls/service.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <utility>

#include <troupe/result.hpp>

namespace troupe::apps {

/// Declare this member after the object that the callbacks use. Each callback runs once, in a later
/// turn of the actor, unless this object is destroyed first.
class service_waits : public noncopyable {
public:
  struct wait {
    router::call_id on_behalf_of; ///< The call whose method waits.
    duration time_left{};         ///< Until the wait fails.
    std::function<void(outcome<void>)> done;
  };

  /// If `simulated`, the simulation stops for up to 2 s of real time to await a thread's result.
  service_waits(router::service_runtime& runtime, bool simulated);
  ~service_waits();

  /// Completes the wait after `length`, or fails it when `what.time_left` runs out.
  void pause(duration length, wait what);

  /// Starts a wait, and returns a function that completes it from any thread, at any time.
  /// @param from_thread It may be called by a thread that a simulation does not control.
  [[nodiscard]] std::function<void()> expect(wait what, bool from_thread);

  /// Fails all waits of the cancelled call `x`.
  void give_up(const router::call_id& x);

private:
  class waker;

  enum class awaited : std::uint8_t { time, too_long_time, thread, actor };

  struct entry {
    wait what;
    awaited kind = awaited::time;
    time_point due;
  };

  std::uint64_t add(wait what, awaited kind, duration length);
  void arm();
  void tick(time_point armed_for);
  void end(std::uint64_t number, outcome<void> how);

  router::service_runtime& runtime_;
  std::shared_ptr<waker> waker_;
  std::uint64_t last_ = 0;
  // The waits share a timer: timers cannot be cancelled, and would long outlive their waits.
  time_point armed_ = time_point::max();
  std::set<std::pair<time_point, std::uint64_t>> by_time_;
  std::map<std::uint64_t, entry> waits_;
};

} // namespace troupe::apps
