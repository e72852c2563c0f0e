/// The time of a waiting room, as one front knows it.
///
/// A wall clock that jumps ahead would admit the whole line at once. So each front lets the time
/// of the last record run on by its own monotonic clock, and never goes behind a record that it
/// reads. All fronts then follow the fastest of these clocks.
///
/// A front that has just started does not know how old the record is. That of a moving line is
/// new, because the fronts rewrite it each second. For any other it asks the wall clock, until it
/// sees the record change.
#pragma once

#include "actors/base/time.hpp"
#include "router/front/room/line.hpp"

#include <algorithm>
#include <chrono>

namespace troupe::router {

struct room_moment {
  time_point now;
  wall_point wall;
};

class room_clock {
public:
  /// Takes in a version of the record that this front has not seen yet.
  /// @param is_recent The front has read an earlier version a moment ago.
  void saw(const room_line& x, bool is_recent, const room_moment& at) {
    const auto by_record = x.at - at.now.time_since_epoch();
    if (is_firm_) {
      offset_ = std::max(offset_, by_record);
      return;
    }
    constexpr auto age_max = duration{std::chrono::years{10}};
    is_firm_ = is_recent || x.is_moving();
    offset_ = by_record;
    if (!is_firm_)
      offset_ += std::clamp(at.wall - x.written, duration{0}, age_max);
  }

  /// The record has this front's time now.
  void wrote() { is_firm_ = true; }

  [[nodiscard]] duration time(time_point now) const {
    return now.time_since_epoch() + offset_;
  }

private:
  duration offset_{};
  bool is_firm_ = false;
};

} // namespace troupe::router
