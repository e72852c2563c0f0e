/// Reads and changes the rows of jobs, from any node.
///
/// A change is written if nobody else has changed the row since it was read, and is tried
/// again otherwise. The master of the shard is told of the row like of all others.
#pragma once

#include "router/calls/service.hpp"
#include "router/data/messages.hpp"
#include "router/entities/outbox_keys.hpp"
#include "router/jobs/job.hpp"

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

namespace troupe::jobs {

/// The key of a job's row.
[[nodiscard]] inline std::string job_key(const std::string& name) {
  return router::job_mark + name;
}

/// How the caller reads and writes shards. The callbacks run in its actor.
struct row_tools {
  std::function<void(router::data_read_request, router::rows_answered)> read;
  std::function<void(router::data_write_request, router::rows_answered)> write;
};

using row_receiver = std::function<void(expected<std::optional<job_row>>)>;
void fetch_row(const row_tools& by, const std::string& name, row_receiver done);

/// The write of a row that still has `version`; none: that does not exist. Its answer is
/// `router::write_done` or `router::write_refused`.
[[nodiscard]] router::data_write_request write_of(
  const std::string& name, std::optional<std::uint64_t> version, std::string bytes,
  std::optional<wall_point> expires);

struct changed_job {
  job what;
  std::optional<wall_point> expires{};
};
/// Gets the present job, or none. May be called several times.
using job_change = std::function<expected<changed_job>(std::optional<job> present)>;

/// Calls `done` with the changed job, or with the error of `change` or of the shard.
void change_row(
  const row_tools& by, const std::string& name, const job_change& change,
  const std::function<void(expected<job>)>& done);

} // namespace troupe::jobs
