/// Parses and formats scheduled jobs, for the operator's shell (`jobs add`) and for applications.
#pragma once

#include "actors/parts/command.hpp"
#include "router/actors/jobs/job.hpp"

#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::jobs {

/// Parses when a job is due into `to`, using the time zone `to.zone`:
///
///     0 6 * * mon-fri      a cron expression
///     every 10 min         an interval
///     in 30 s              once, from `now` on
///     2027-01-01 00:00     once
///
/// Fails with ec::invalid_argument, or with an error of `time_zones::find`.
[[nodiscard]] error
read_time(std::string_view text, wall_point now, time_zones& zones, job_spec& to);

/// Formats when the job is due, as `read_time` reads it.
[[nodiscard]] std::string time_words(const job_spec& x);

/// Returns `time_words` followed by the time zone.
[[nodiscard]] std::string time_text(const job_spec& x);

/// Formats what the job does, such as "call mall.Inventory Restock".
[[nodiscard]] std::string action_text(const job_spec& x);

/// Leaves only scheme, host and port of each URL in `text`. People put tokens into all other parts.
[[nodiscard]] std::string without_url_tokens(std::string_view text);

/// The arguments of the shell command `jobs add`.
struct typed_job {
  std::string name;
  std::string time; ///< See `read_time`.
  job_spec spec;
  bool may_replace = false;
};

[[nodiscard]] std::vector<parts::flag> job_flags(); ///< The flags of `jobs add`.

/// Parses `jobs add NAME TIME ACTION...`, except for the time. Fails with ec::invalid_argument.
[[nodiscard]] expected<typed_job> read_job(const parts::invocation& typed);

/// The inverse of `read_job`: the words after the time, and the flags that are not at their
/// default.
[[nodiscard]] std::vector<std::string> action_words(const job_spec& x);
[[nodiscard]] std::map<std::string, std::string> flag_values(const job_spec& x);

} // namespace troupe::jobs
