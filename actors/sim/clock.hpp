/// The clock of a simulated node.
/// All nodes of a simulation share one actor system with one virtual time. Each node's
/// clock derives its time from that, with an offset, a rate and jumps. Not thread-safe,
/// because a simulation runs on one thread.
#pragma once

#include "actors/base/time.hpp"
#include "actors/engine/node_clock.hpp"

#include <caf/fwd.hpp>

namespace troupe::sim {

struct clock_config {
  /// The node's time when virtual time is zero. Give nodes different offsets, so that
  /// code that compares time points of two nodes fails its tests.
  duration offset{};

  /// Seconds on the node's clock per second of virtual time. Greater than 0.
  double rate = 1.0;

  duration wall_offset{}; ///< The error of the node's wall-clock time.
};

/// Returns the virtual time since the start of `system`.
/// @pre `system` has stepped scheduling: the simulation runs its actors and advances its time.
[[nodiscard]] duration virtual_time(caf::actor_system& system);

class virtual_clock final : public actors::node_clock {
public:
  /// @pre `system` has stepped scheduling and outlives the clock.
  explicit virtual_clock(caf::actor_system& system, clock_config config = {});

  [[nodiscard]] time_point now() const override;

  /// Starts at 2024-01-01 and runs at the rate of virtual time.
  [[nodiscard]] wall_point wall_time() const override;

  /// Sends `content` to `receiver` when `delay` has passed on this clock.
  void
  schedule(caf::strong_actor_ptr receiver, duration delay, caf::message content) override;

  /// Returns how much virtual time passes while this clock advances by `delay`.
  [[nodiscard]] duration engine_delay(duration delay) const;

  /// Moves `now()` by `distance`, like the clock of a machine that was suspended. Pending timers
  /// keep their due time, as on a real machine. A negative distance makes the clock run backwards,
  /// which real ones never do; use it only to test that the code detects it.
  void jump(duration distance);

  /// Changes the rate from now on. `now()` does not jump, and pending timers keep their due time.
  void set_rate(double rate);

  void set_wall_offset(duration offset) { wall_offset_ = offset; }

private:
  /// Returns what `now()` will be after `virtual_delay`.
  [[nodiscard]] time_point now_in(duration virtual_delay) const;

  caf::actor_system* system_;
  duration base_virtual_{}; // Virtual time at the last change of the rate,
  duration base_local_;     // and the node's time then.
  double rate_;
  duration wall_offset_;
};

} // namespace troupe::sim
