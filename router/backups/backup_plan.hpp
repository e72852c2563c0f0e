/// Computes when the next scheduled backup is due, and the alerts for failed or overdue backups.
#pragma once

#include "actors/parts/alerts.hpp"
#include "router/actors/jobs/schedule.hpp"
#include "router/backups/entries.hpp"

#include <chrono>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::router {

/// Reads a cron expression, or "@every 6 h", whose times are multiples since 1970. Returns none for
/// an empty text. A `zone` of null is UTC.
[[nodiscard]] expected<std::optional<jobs::schedule>>
parse_backup_times(std::string_view text, jobs::time_zone_ptr zone);

[[nodiscard]] inline wall_point wall_of_ms(std::uint64_t x) {
  return wall_point{std::chrono::milliseconds{x}};
}

/// The timing rules. Its functions take `x`, the stored record of past and running backups.
struct backup_plan {
  std::optional<jobs::schedule> times{}; ///< None: backups run only on request.
  duration old_after{}; ///< Age at which a backup is too old; 0: follows from `times`.
  duration retry_after = std::chrono::seconds{10}; ///< Doubles after each failure.
  duration retry_after_max = std::chrono::minutes{10};
  duration timeout = std::chrono::hours{12}; ///< For a whole backup.

  /// Returns when the next backup is due, maybe in the past. One backup covers all missed times.
  /// None if no time is scheduled and no failed run waits for a retry.
  [[nodiscard]] std::optional<wall_point>
  next_run(const schedule_state& x, wall_point now) const;

  /// Returns the time from which the next backup counts as overdue; none if it never does. Without
  /// `old_after`, that is one period of `times` (10 minutes to 6 hours) after it was due.
  [[nodiscard]] std::optional<wall_point> old_from(const schedule_state& x) const;

  /// Returns the alerts that apply now. `master` names the node that should coordinate, if any.
  [[nodiscard]] std::vector<parts::alert>
  alerts(const schedule_state& x, const std::string& master, wall_point now) const;
};

} // namespace troupe::router
