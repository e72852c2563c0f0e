/// Cron expressions for jobs, as in crontab(5): `minute hour day month weekday`.
///
///     0 6 * * mon-fri      at 06:00 on working days
///     */5 * * * *          every five minutes
///     @daily               at midnight
///
/// A field is a list of numbers, ranges and steps. Months and weekdays also have names of
/// three letters, and Sunday is 0 or 7. If neither the day nor the weekday begins with
/// `*`, a date matches if either of the two fields does.
///
/// As in Quartz, the day `L` is the last one of the month, `fri#2` the second Friday, and
/// `friL` the last one. `?` is the same as `*`.
#pragma once

#include "actors/base/error.hpp"

#include <chrono>
#include <cstdint>
#include <optional>
#include <string_view>

namespace troupe::jobs {

class cron_expression {
public:
  /// Fails with ec::invalid_argument, also if the expression never occurs.
  [[nodiscard]] static expected<cron_expression> parse(std::string_view text);

  /// Returns the first matching time after `x`. Checks each day until then, in the matching months.
  [[nodiscard]] std::chrono::local_seconds next_after(std::chrono::local_seconds x) const;

  /// Whether the minute or the hour begins with `*`. Then the expression stands for a
  /// frequency, and not for a time of the day.
  [[nodiscard]] bool is_frequency() const { return is_frequency_; }

private:
  /// A bit for each number that matches.
  using numbers = std::uint64_t;

  cron_expression() = default;
  [[nodiscard]] std::optional<std::chrono::local_seconds>
  find_after(std::chrono::local_seconds x) const;
  [[nodiscard]] bool matches(std::chrono::local_days day) const;
  [[nodiscard]] std::optional<std::chrono::minutes>
  time_from(std::chrono::minutes since_midnight) const;

  numbers minutes_ = 0;
  numbers hours_ = 0;
  numbers days_ = 0;
  numbers months_ = 0;
  numbers weekdays_ = 0; // Eight bits for each, from Sunday on: see `weekday_bits`.
  bool one_day_is_enough_ = false;
  bool is_frequency_ = false;
};

} // namespace troupe::jobs
