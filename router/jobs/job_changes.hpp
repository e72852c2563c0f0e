/// What people and services do to jobs.
///
/// Each function returns the changed job. They fail with ec::not_found if there is none.
#pragma once

#include "router/jobs/job.hpp"
#include "router/jobs/job_rows.hpp"

#include <optional>
#include <string>

namespace troupe::jobs {

/// Accepts any text in UTF-8 of up to 64 KiB, so that a name can contain the key of an entity.
[[nodiscard]] error check_name(const std::string& x);

/// Fails with ec::invalid_argument if the job could never run.
[[nodiscard]] error check(const std::string& name, const job_spec& x);

/// Creates a job, or replaces one. Its runs under way continue. If the job repeats and is
/// the same as before, nothing changes. Fails with ec::already_exists, and as
/// `schedule_of`.
[[nodiscard]] expected<changed_job> order_job(
  const job_spec& what, std::optional<job> present, bool may_replace, wall_point now,
  time_zones& zones);

/// The same for an order that was given earlier, and may arrive twice. A single time that is
/// over is due at once, and a job that has this order already stays as it is.
[[nodiscard]] expected<changed_job> order_job_late(
  const job_spec& what, std::optional<job> present, wall_point now, time_zones& zones);

/// Lets it run once, also if it is paused.
[[nodiscard]] expected<changed_job> run_now(std::optional<job> x, wall_point now);

[[nodiscard]] expected<changed_job> pause(std::optional<job> x);

/// Runs that were due in the meantime do not count as missed.
[[nodiscard]] expected<changed_job>
resume(std::optional<job> x, wall_point now, time_zones& zones);

[[nodiscard]] expected<changed_job> remove(std::optional<job> x, wall_point now);

} // namespace troupe::jobs
