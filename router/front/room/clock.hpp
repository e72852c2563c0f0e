/// The clock by which a waiting room admits a web site's visitors from its queue, the *line*. All
/// load balancers (*fronts*) must agree on the time, but share only a replicated, timestamped
/// record (`room_line`). A line is *moving* while the room is open and visitors wait.
/// A wall clock that jumps ahead would admit the whole line at once. So each front advances the
/// last record's timestamp by its own monotonic clock, and never falls behind a record that it
/// reads. All fronts then follow the fastest of these clocks.
///
/// While nobody waits, the clocks drift apart. If a slow front then starts the line, a faster one
/// would admit a burst of visitors. So the faster one ignores its lead until the line is idle.
///
/// A front that has just started does not know the record's age. A moving line's record is fresh:
/// fronts rewrite it each second. Otherwise the wall clock gives the age, until the record changes.
#pragma once

#include "actors/base/time.hpp"
#include "router/front/room/line.hpp"

#include <algorithm>
#include <chrono>

namespace troupe::router::front {

struct room_moment {
  time_point now;  ///< The local monotonic clock.
  wall_point wall; ///< The local wall clock at the same instant.
};

class room_clock {
public:
  /// Each front reads the record at least this often.
  static constexpr auto poll_interval = duration{std::chrono::milliseconds{500}};

  /// A moving line is rewritten this often, so that all fronts have the same time.
  static constexpr auto record_age_max = duration{std::chrono::seconds{1}};

  /// Takes in a version of the record that this front has not seen yet.
  /// @param gap The time since this front read an earlier version, or `duration::max()`.
  void saw(const room_line& x, duration gap, const room_moment& at) {
    auto age = std::max(time(at.now) - x.at, duration{0});
    if (!is_firm_) {
      constexpr auto age_max = duration{std::chrono::years{10}};
      is_firm_ = gap < lag_max || x.is_moving();
      age
        = is_firm_ ? duration{0} : std::clamp(at.wall - x.written, duration{0}, age_max);
      fastest_ = duration::min();
      if (x.is_moving() && gap >= lag_max)
        lags_until_ = at.now + lag_max;
    } else if (is_resting_ && x.is_moving()) {
      age = std::max(std::min(age, gap) - poll_interval, duration{0});
    }
    offset_ = x.at + age - at.now.time_since_epoch();
    fastest_ = std::max(fastest_, offset_);
    is_resting_ = !x.is_moving();
  }

  /// Call it after this front has written the record `x`, which now has this front's time.
  void wrote(const room_line& x) {
    is_firm_ = true;
    is_resting_ = !x.is_moving();
  }

  /// Restores the ignored lead. Call it after a read that shows no visitor waiting for admission.
  void rests() {
    is_resting_ = true;
    offset_ = fastest_;
  }

  /// Returns the room's shared time at the local monotonic time `now`.
  [[nodiscard]] duration time(time_point now) const {
    return now.time_since_epoch() + offset_;
  }

  /// Whether a visitor whose turn seems `seconds` away may be due already. A front that joins a
  /// moving line is behind by the age of the record, until it has seen the next version.
  [[nodiscard]] bool may_have_missed(double seconds, time_point now) const {
    return now < lags_until_ && std::chrono::duration<double>{seconds} < lag_max;
  }

private:
  static constexpr auto lag_max = 2 * record_age_max;

  duration offset_{};
  duration fastest_{}; // The offset including the ignored lead.
  time_point lags_until_ = time_point::min();
  bool is_firm_ = false;
  bool is_resting_ = true;
};

} // namespace troupe::router::front
