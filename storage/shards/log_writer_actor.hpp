/// Writes the log of a node, in rounds.
///
/// A round takes all jobs that are waiting, of all replicas. It collects their changes,
/// writes them at once, and makes them durable with one sync. Jobs that arrive meanwhile
/// wait for the next round. So the slower the disk is, the more records share a sync
/// (docs/internals/decisions/0002).
///
/// New files for the log are made by another actor, so that no round waits for them.
///
/// Both actors block on the disk, so production spawns them detached. A disk error ends
/// them, and with them the node (`actors/base/disk.hpp`). Damage of old records ends only
/// the replica to which they belong, with ec::corrupt.
#pragma once

#include "actors/engine/behavior.hpp"
#include "storage/shards/damage_alarm.hpp"
#include "storage/shards/log_messages.hpp"

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

namespace troupe::storage {

struct log_writer_config {
  /// After changes, and then for as long as there are more, the log states at this
  /// interval what it contains. With that, recovery can tell damage at the end of the log
  /// from an unfinished write. Shorter costs a sync after each short pause.
  duration state_after = std::chrono::milliseconds{100};

  /// Least time between two marks of how far the log is on disk (`storage/log/synced_mark.hpp`).
  duration mark_interval = std::chrono::milliseconds{2};
};

using segment_maker_actor = caf::typed_actor<
  // Performs a job. Answers with `segments_done`.
  caf::reacts_to<do_segments>>;

/// Spawn function. The actor ends with the error of the first job that fails.
/// @pre `context` outlives the actor.
segment_maker_actor::behavior_type make_segment_maker(
  segment_maker_actor::pointer self, const actors::actor_context* context);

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
  // From the scrubber. Answered with `records_listed` if the replica is known.
  caf::reacts_to<list_records>,
  // From the scrubber. If the record is damaged, its replica ends with ec::corrupt.
  caf::reacts_to<check_record>,
  // From the segment maker.
  caf::reacts_to<segments_done>,
  // Private: performs the waiting jobs.
  caf::reacts_to<atom::round>,
  // Private: the actor's timer.
  caf::reacts_to<caf::tick_atom>>;

/// What the actor works with. What is pointed to must outlive it.
struct log_writer_environment {
  const actors::actor_context* context = nullptr;
  disk* files = nullptr;
  std::string shards_directory;
  node_log_ptr log; ///< From now on, only this actor uses it.
  segment_maker_actor maker;
  std::shared_ptr<damage_alarm> alarm{}; ///< May be null.
  disk_room* room = nullptr;             ///< May be null.
};

struct log_writer_metrics {
  explicit log_writer_metrics(metrics_registry& registry);

  counter& rounds;
  counter& syncs;
  histogram& sync_time;
};

class log_writer_state {
public:
  static inline constexpr const char* name = "log-writer";
  using pointer = log_writer_actor::stateful_pointer<log_writer_state>;

  explicit log_writer_state(pointer self) : self_{self} {}

  void start(log_writer_environment environment, const log_writer_config& config);

  void on(serve_log& x);
  void on(log_job& x);
  void on(const create_here& x);
  void on(const forget_replica& x);
  void on(const remove_here& x);
  void on(const list_records& x);
  void on(const check_record& x);
  void on(const segments_done& x);
  void round();
  void tick();

private:
  struct entry {
    std::shared_ptr<replica_files> files;
    replica_actor owner;
    std::uint64_t cut = 0;
    bool changed = false; // In this round.
  };

  [[nodiscard]] error change(entry& log, const log_job& job);
  [[nodiscard]] wall_point wall_time() const { return in_.context->clock->wall_time(); }
  [[nodiscard]] error serve_reads(entry& log, const log_job& job);
  [[nodiscard]] error sync();
  void answer(const std::vector<log_job>& jobs);
  void report_damage(const std::vector<log_job>& jobs);
  void mark_if_due();
  /// Ends the actor if `why` is an error.
  void settle(const error& why);

  pointer self_;
  log_writer_environment in_;
  log_writer_config config_;
  std::optional<log_writer_metrics> metrics_;
  std::map<shard_id, entry> logs_;
  std::vector<log_job> waiting_;
  time_point mark_at_ = time_point::min();
  bool armed_ = false; // The timer runs.
  bool idle_ = true;   // There was no round since the last tick.
};

/// Spawn function. The actor ends with the error of the first change that fails.
log_writer_actor::behavior_type make_log_writer(
  log_writer_actor::stateful_pointer<log_writer_state> self,
  log_writer_environment environment, const log_writer_config& config);

} // namespace troupe::storage
