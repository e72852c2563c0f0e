/// Jobs as people write and read them.
#pragma once

#include "router/jobs/job.hpp"

#include <string>
#include <string_view>

namespace troupe::jobs {

/// Reads when a job is due, in the time zone of `to`:
///
///     0 6 * * mon-fri      a cron expression
///     every 10 min         an interval
///     in 30 s              once, from `now` on
///     2027-01-01 00:00     once
///
/// Fails with ec::invalid_argument, or with an error of `time_zones::find`.
[[nodiscard]] error
read_time(std::string_view text, wall_point now, time_zones& zones, job_spec& to);

/// As `read_time` reads it.
[[nodiscard]] std::string time_words(const job_spec& x);

/// The same with the time zone, for people.
[[nodiscard]] std::string time_text(const job_spec& x);

/// "call mall.Inventory Restock"
[[nodiscard]] std::string action_text(const job_spec& x);

/// Leaves only scheme, host and port of each URL in `text`. People put tokens into all other parts.
[[nodiscard]] std::string without_url_tokens(std::string_view text);

} // namespace troupe::jobs
