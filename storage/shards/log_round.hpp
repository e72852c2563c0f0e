/// One group commit (*round*) of the node's write-ahead log: the jobs of all replicas that share a
/// sync, and their results.
///
/// One thread at a time uses a round: the log writer's event loop, or its worker for blocking I/O.
#pragma once

#include "storage/shards/log_messages.hpp"

#include <cstdint>
#include <memory>
#include <vector>

namespace troupe::storage {

/// A replica that is registered with the log writer.
struct served_log {
  std::shared_ptr<replica_files> files;
  replica_actor owner;

  // Used by the thread that performs the round:
  std::uint64_t cut = 0; ///< The truncation count of its latest job.
  bool changed = false;  ///< This round has appended or truncated.

  // Used only by the event loop:
  bool is_forgotten = false;       ///< The replica has ended.
  std::uint64_t removal_count = 0; ///< How often the log may have lost records.
};

/// One replica's job in a round, with its results.
struct log_task {
  std::shared_ptr<served_log> log;
  log_job job;
  std::vector<log_was_read> was_read{};
  error damage{};           ///< Found in old records, which the job had to read.
  bool is_repeated = false; ///< Its reads have failed outside of a round.
};

struct log_round {
  std::vector<log_task> tasks;

  /// Whether a job may discard records, which are then saved in the folder `lost+found`.
  [[nodiscard]] bool may_lose_records() const;

  /// Whether `change` waits for no disk, and is short enough for a loop. If not, a worker runs it.
  [[nodiscard]] bool is_quick(const node_log& log) const;

  /// Performs the jobs and cleans the log. The caller must sync the log afterwards.
  [[nodiscard]] error change(node_log& log, wall_point now);
};

} // namespace troupe::storage
