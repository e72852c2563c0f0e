/// Writes the write-ahead log that a node's replicas share, in group commits (*rounds*).
///
/// A round takes all jobs that are waiting, of all replicas. It collects their changes, writes them
/// at once, and makes them durable with one sync. Jobs that arrive meanwhile wait for the next
/// round. So the slower the disk is, the more records share a sync (docs/internals/decisions/0002).
///
/// The log writer runs on an event loop and never blocks. It prepares a usual round in memory, and
/// `log_io` writes it asynchronously. For other disk work it lends the log to a worker, and leaves
/// the log alone until the worker answers. A second worker reads old records, and the *segment
/// maker* creates files, so that no round waits for either.
///
/// A disk error ends the actor, and with it the node (`actors/base/disk.hpp`). Damage of old
/// records ends only the replica to which they belong, with ec::corrupt.
#pragma once

#include "actors/base/noncopyable.hpp"
#include "actors/engine/behavior.hpp"
#include "storage/shards/damage_alarm.hpp"
#include "storage/shards/log_messages.hpp"
#include "storage/shards/log_workers_actor.hpp"

#include <memory>
#include <string>

#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

namespace troupe::storage {

/// The name of the log writer among the actors of its node.
inline constexpr auto log_writer_name = "shards/log-writer";

struct log_writer_config {
  /// Interval at which a summary of the log's content is appended after changes. It lets recovery
  /// tell corruption at the end from a torn write. Shorter costs a sync after each short pause.
  duration state_after = std::chrono::milliseconds{100};

  /// Least time between two marks of how far the log is on disk (`storage/log/synced_mark.hpp`).
  duration mark_interval = std::chrono::milliseconds{2};

  /// Longest time that a round waits for more records (`round_pacer.hpp`).
  duration round_wait_max = std::chrono::milliseconds{1};

  /// Whether to try io_uring, or to leave all writes to a thread.
  bool uses_ring = true;
};

using log_writer_actor = caf::typed_actor<
  // A replica introduces its files before its first job.
  caf::reacts_to<serve_log>,
  // From a replica. `log_job` lists the answers.
  caf::reacts_to<log_job>,
  // Creates a replica. Answers with `replica_created`.
  caf::reacts_to<create_here>,
  // From the shards actor: a replica has ended.
  caf::reacts_to<forget_replica>,
  // Removes a replica. Answers with `replica_removed`.
  caf::reacts_to<remove_here>,
  // From the scrubber, which verifies checksums. Answers `records_listed` if the replica is known.
  caf::reacts_to<list_records>,
  // From the scrubber. If the record is damaged, its replica ends with ec::corrupt.
  caf::reacts_to<check_record>,
  // From the segment maker.
  caf::reacts_to<segments_done>,
  // Private: from the workers and from `log_io`.
  caf::reacts_to<log_work_done>,
  // Private: performs the waiting jobs.
  caf::reacts_to<atom::round>,
  // Private: the actor's timer.
  caf::reacts_to<caf::tick_atom>>;

/// The actor's dependencies. The targets of the pointers must outlive the actor.
struct log_writer_environment {
  const actors::actor_context* context = nullptr;
  disk* files = nullptr;
  std::string shards_directory;
  node_log_ptr log; ///< From now on, only this actor uses it.
  segment_maker_actor maker;
  std::shared_ptr<damage_alarm> alarm{}; ///< Alerts operators. May be null.
  disk_room* room = nullptr;             ///< Tracks free space. May be null.
  bool threads = false;                  ///< Whether the workers get their own threads.
};

struct log_writer_metrics {
  explicit log_writer_metrics(metrics_registry& registry)
      : rounds{registry.make_counter(
        "troupe_storage_log_rounds_total",
        "Rounds of the log writer. Each writes the records of all shards with one sync.")},
        syncs{
          registry.make_counter("troupe_storage_log_syncs_total", "Syncs of the log.")},
        sync_time{registry.make_histogram(
          "troupe_storage_log_sync_seconds",
          "Time until a round's records were durable.")} {}

  counter& rounds;
  counter& syncs;
  histogram& sync_time;
};

class log_rounds;

/// The actor's state. Its members are in the .cpp file, because many files include this header.
struct log_writer_state : noncopyable {
  static inline constexpr const char* name = "log-writer";

  log_writer_state();
  ~log_writer_state();

  std::unique_ptr<log_rounds> rounds;
};

/// Spawn function. The actor ends with the error of the first change that fails.
log_writer_actor::behavior_type make_log_writer(
  log_writer_actor::stateful_pointer<log_writer_state> self,
  log_writer_environment environment, const log_writer_config& config);

} // namespace troupe::storage
