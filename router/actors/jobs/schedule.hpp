/// Computes when a scheduled job is due: by a cron expression, at an interval, or once. When
/// daylight saving shifts the clocks, an expression for a time of the day is due once a day: right
/// after the gap if the clocks skip the time, and the first time if they show it twice. A
/// frequency, such as `*/5 * * * *`, and an interval follow elapsed time. Debian's cron does the
/// same.
#pragma once

#include "actors/base/time.hpp"
#include "router/actors/jobs/cron.hpp"
#include "router/actors/jobs/posix_time_zones.hpp"

#include <cstdint>
#include <optional>
#include <string_view>
#include <utility>
#include <variant>

namespace troupe::jobs {

class schedule {
public:
  [[nodiscard]] static schedule by(cron_expression when, time_zone_ptr where) {
    return schedule{local_times{when, std::move(where)}};
  }
  /// Due at `first`, and whenever another `length` has passed.
  /// @pre `length` > 0.
  [[nodiscard]] static schedule every(duration length, wall_point first) {
    return schedule{interval{length, first}};
  }
  [[nodiscard]] static schedule once(wall_point when) { return schedule{when}; }

  /// Returns the first due time after `x`; none if there is none.
  [[nodiscard]] std::optional<wall_point> next_after(wall_point x) const;

  /// Returns the latest due time up to `end`.
  /// @pre `due`, where the search starts, is a due time and not after `end`.
  [[nodiscard]] wall_point last_until(wall_point due, wall_point end) const;

  /// Whether a stored next time `due` is so far after `now` that a fast clock must have computed
  /// it. An interval is never due later than one interval from now. An expression repeats no runs
  /// if the clock is put back a little: a minute for a frequency, three hours for a time of the
  /// day.
  [[nodiscard]] bool is_too_far(wall_point due, wall_point now) const;

private:
  struct local_times {
    cron_expression when;
    time_zone_ptr where;
  };
  struct interval {
    duration length;
    wall_point first;
  };
  using kind = std::variant<local_times, interval, wall_point>;

  explicit schedule(kind what) : what_{std::move(what)} {}
  [[nodiscard]] static wall_point next_of(const local_times& of, wall_point after);

  kind what_;
};

/// What happens to the runs that were due while nobody could start them.
enum class missed_runs : std::uint8_t {
  coalesce = 1, ///< One run replaces all of them.
  fire_now = 2, ///< Each of them runs, one after the other.
  skip = 3,     ///< None of them runs.
};

[[nodiscard]] std::string_view to_string(missed_runs x);

/// What to do about a job that is due.
struct due_step {
  std::optional<wall_point> run;  ///< Start the run of this due time.
  std::optional<wall_point> next; ///< When the job is due after that.

  friend bool operator==(const due_step&, const due_step&) = default;
};

/// Decides which run, if any, to start for a job that has been due since `due`.
/// @param punctual A run that starts later than this after its due time was missed.
/// @pre `due` is a due time, and not after `now`.
[[nodiscard]] due_step step_at(
  const schedule& of, wall_point due, wall_point now, missed_runs how, duration punctual);

} // namespace troupe::jobs
