/// A scheduled job as it is stored: its specification, its state and its last runs.
/// A job is one row in the slot (hash partition) of its name, in `space::outbox`, the key space for
/// pending work. So a shard's master (leader) finds its jobs without reading anything else. Each
/// change is a compare-and-swap. A *run* is one execution; an *entity* is a persistent actor.
#pragma once

#include "actors/base/error.hpp"
#include "actors/base/time.hpp"
#include "router/actors/jobs/schedule.hpp"
#include "storage/model/record.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::jobs {

enum class job_action : std::uint8_t {
  call = 1,    ///< Call a service, and wait for its answer.
  message = 2, ///< Store a message that a service or entity gets exactly once.
  get = 3,     ///< Send an HTTP request.
  post = 4,
};

/// What happens if a job is due while it runs.
enum class overlap_rule : std::uint8_t {
  skip = 1,  ///< This run is left out.
  queue = 2, ///< It waits.
  allow = 3, ///< Both run at the same time.
};

/// What happens if a node or server crashes, and nobody knows whether a run was executed.
enum class crash_rule : std::uint8_t {
  repeat = 1, ///< It is repeated with the same id.
  skip = 2,   ///< It counts as unknown.
};

enum class run_outcome : std::uint8_t {
  done = 1,
  failed = 2,
  unknown = 3, ///< It may have been executed.
  skipped = 4, ///< The job was still running.
};

[[nodiscard]] std::string_view to_string(job_action x);
[[nodiscard]] std::string_view to_string(overlap_rule x);
[[nodiscard]] std::string_view to_string(crash_rule x);
[[nodiscard]] std::string_view to_string(run_outcome x);

struct job_spec {
  // The schedule is one of: `cron`, the interval `every` from `at` on, or the single time `at`.
  std::string cron{};
  std::string zone{}; ///< The time zone of the expression; empty: UTC.
  duration every{};
  wall_point at{};
  missed_runs missed = missed_runs::coalesce;
  /// The maximum jitter. Each job is delayed by a fraction of it, derived from the job's name.
  duration spread{};

  job_action action = job_action::call;
  std::string service{};
  std::string method{};
  std::vector<std::string> urls{}; ///< For get and post: round-robin, with failover.
  std::string content{};           ///< The body of the request.
  bool is_protobuf = false;        ///< False: `content` is JSON.

  duration timeout = std::chrono::minutes{1}; ///< Limits each attempt.
  std::uint32_t retries = 3;
  overlap_rule overlap = overlap_rule::skip;
  crash_rule on_crash = crash_rule::repeat;
  /// How long the target deduplicates requests. After that, a request is resent only to entities,
  /// which always deduplicate.
  duration retention = std::chrono::minutes{2};

  friend bool operator==(const job_spec&, const job_spec&) = default;
};

struct job_run {
  wall_point due; ///< Identifies the run.
  wall_point began{};
  wall_point ended{};
  run_outcome outcome = run_outcome::done;
  /// Grows after an error reply, so that the retry has a new request id.
  std::uint32_t attempt = 1;
  std::string text{};       ///< Why it has failed.
  std::uint64_t master = 0; ///< Identifies the master's term in which the run began.
  std::uint32_t server = 0; ///< Index of the URL.
  /// Not stored. Marks a request that repeats one older than `job_spec::retention`.
  bool is_late = false;

  friend bool operator==(const job_run&, const job_run&) = default;
};

struct job {
  job_spec spec{};
  std::optional<wall_point> next{}; ///< Due time of the next run.
  wall_point last{};                ///< Due time of the last run; no earlier one begins.
  bool paused = false;
  bool removed = false;            ///< The row is about to expire.
  std::vector<wall_point> asked{}; ///< Runs that were triggered manually.
  std::vector<job_run> running{};
  std::vector<job_run> history{}; ///< The latest one is the last.
  std::uint64_t started = 0;      ///< Number of runs.
  /// With overlap_rule::queue: runs due up to this time were queued, and run despite `spec.missed`.
  wall_point queued_until{};

  friend bool operator==(const job&, const job&) = default;
};

/// Returns the last run that was not skipped; null if the job remembers none.
[[nodiscard]] const job_run* last_run(const job& x);

/// Whether `x` is a one-time job with nothing left to do.
[[nodiscard]] inline bool is_finished(const job& x) {
  return !x.next && !x.paused && x.asked.empty() && x.running.empty();
}

[[nodiscard]] std::string encode(const job& x);

/// Returns none if the bytes have another format.
[[nodiscard]] std::optional<job> decode_job(std::string_view bytes);

/// A job's stored row. `bytes` come from `encode`, and `version` is for compare-and-swap.
struct job_row {
  std::string name;
  std::string bytes;
  std::uint64_t version = 0;
};

/// Returns the idempotency key of one attempt of a run.
[[nodiscard]] std::string
run_id(std::string_view name, wall_point due, std::uint32_t attempt);

/// Returns the job's jitter: how much later than its due time it starts (see `spread`).
[[nodiscard]] duration delay_of(std::string_view name, const job_spec& x);

/// Builds the job's schedule. Fails as `time_zones::find` and `cron_expression::parse`.
[[nodiscard]] expected<schedule> schedule_of(const job_spec& x, time_zones& zones);

/// Whether the job's next due time was computed by a wall clock that was ahead.
[[nodiscard]] bool is_ahead(const job& x, const schedule& when, wall_point now);

/// Reschedules a job that `is_ahead` from `now`. An interval begins anew, so that its runs get
/// other ids than those that have taken place.
void turn_back(job& x, const schedule& when, wall_point now);

/// Returns the next `count_max` times at which the job will start. None if it is paused.
[[nodiscard]] std::vector<wall_point> next_starts(
  std::string_view name, const job& x, std::size_t count_max, time_zones& zones);

} // namespace troupe::jobs
