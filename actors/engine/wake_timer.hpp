/// A timer that can be moved to an earlier time, for actors that wait for the next due event.
///
/// Timers cannot be cancelled (`node_clock.hpp`). If an actor set a new timer for every
/// earlier event and again on every tick, the number of pending timers would grow without
/// bound. Therefore each tick carries a number, and the actor ignores all but the newest.
#pragma once

#include "actors/engine/node_clock.hpp"

#include <algorithm>
#include <cstdint>

#include <caf/atom.hpp>

namespace troupe::actors {

class wake_timer {
public:
  /// Sends (`caf::tick_atom`, number) to `self` at `when`. Does nothing if the timer is
  /// already set to `when` or earlier.
  template <class Self>
  void plan(Self* self, node_clock& clock, time_point when) {
    if (when >= planned_)
      return;
    planned_ = when;
    auto delay = std::max(when - clock.now(), duration{0});
    clock.after(self, delay, caf::tick_atom_v, ++number_);
  }

  /// Does the same for an actor that is known only by its handle.
  void plan(const caf::strong_actor_ptr& actor, node_clock& clock, time_point when) {
    if (when >= planned_)
      return;
    planned_ = when;
    const auto delay = std::max(when - clock.now(), duration{0});
    clock.schedule(actor, delay, caf::make_message(caf::tick_atom_v, ++number_));
  }

  /// Returns when the timer fires next, or `time_point::max()` if it is not set.
  [[nodiscard]] time_point planned() const { return planned_; }

  /// Call this for each tick. Returns true and unsets the timer for the newest; ignore other ticks.
  [[nodiscard]] bool rings(std::uint64_t number) {
    if (number != number_)
      return false;
    planned_ = time_point::max();
    return true;
  }

private:
  time_point planned_ = time_point::max();
  std::uint64_t number_ = 0;
};

} // namespace troupe::actors
