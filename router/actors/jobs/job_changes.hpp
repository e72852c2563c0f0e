/// Changes scheduled jobs: adds, runs, pauses and removes them.
#pragma once

#include "router/actors/jobs/job.hpp"
#include "router/actors/outbox/outbox_keys.hpp"
#include "router/calls/service.hpp"
#include "router/data/messages.hpp"
#include "router/data/row_tools.hpp"

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

namespace troupe::jobs {

// Each job is one row of a shard. Any node can change it with `change_row`, which retries a
// compare-and-swap. The shard's master (leader) sees the changed row, and runs the job.

/// The key of a job's row.
[[nodiscard]] inline std::string job_key(const std::string& name) {
  return router::job_mark + name;
}

using router::row_tools;

using row_receiver = std::function<void(expected<std::optional<job_row>>)>;
/// Reads the row of the job `name`. `done` gets none if there is no such row.
void fetch_row(const row_tools& by, const std::string& name, row_receiver done);

/// Builds a write that requires the row to have `version`, or with none, to be absent. The answer
/// is `router::write_done` or `router::write_refused`.
[[nodiscard]] router::data_write_request write_of(
  const std::string& name, std::optional<std::uint64_t> version, std::string bytes,
  std::optional<wall_point> expires);

struct changed_job {
  job what;
  std::optional<wall_point> expires{}; ///< When the row is deleted; none: never.
};
/// Computes the new job from the stored one, if any. Called again after each conflict.
using job_change = std::function<expected<changed_job>(std::optional<job> present)>;

/// Reads the job, applies `change` and writes the result. `done` gets the new job, or the error. A
/// removed job counts as absent, and an unchanged one is not written. 20 conflicts give ec::busy.
void change_row(
  const row_tools& by, const std::string& name, const job_change& change,
  const std::function<void(expected<job>)>& done);

// For use in a `job_change`. These store nothing, and fail with ec::not_found if job `x` is absent.

/// Accepts a job name of up to 64 KiB of UTF-8, so that it can contain a persistent actor's key.
[[nodiscard]] error check_name(const std::string& x);

/// Checks name, target and limits, but not the schedule. Fails with ec::invalid_argument.
[[nodiscard]] error check(const std::string& name, const job_spec& x);

/// Creates a job, or replaces `present`, whose active runs continue. An identical repeating job
/// stays unchanged. Call `check` first. Fails with ec::already_exists if `present` is unfinished
/// and not `may_replace`, with ec::invalid_argument for a past time or an interval out of range
/// (such as below 1 s), and as `schedule_of`.
[[nodiscard]] expected<changed_job> order_job(
  const job_spec& what, std::optional<job> present, bool may_replace, wall_point now,
  time_zones& zones);

/// Like `order_job`, for a request that was made earlier and may come twice. A single time that is
/// over is due at once, and a job that has this spec already stays as it is.
[[nodiscard]] expected<changed_job> order_job_late(
  const job_spec& what, std::optional<job> present, wall_point now, time_zones& zones);

/// Requests one extra run at once, even if the job is paused. Fails with ec::busy if 100 wait.
[[nodiscard]] expected<changed_job> run_now(std::optional<job> x, wall_point now);

[[nodiscard]] expected<changed_job> pause(std::optional<job> x);

/// Resumes a paused job. Runs that were due during the pause do not count as missed.
[[nodiscard]] expected<changed_job>
resume(std::optional<job> x, wall_point now, time_zones& zones);

/// Marks the job as removed. Its row expires a minute later.
[[nodiscard]] expected<changed_job> remove(std::optional<job> x, wall_point now);

} // namespace troupe::jobs
