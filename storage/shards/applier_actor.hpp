/// Two actors: the applier applies committed Raft records to the stores (databases) of a node's
/// replicas and searches them for expired rows; the flusher makes the stores durable.
///
/// Both block on the disk, so each has its own thread in production. They are separate because
/// records must be applied during a flush. A store's error ends the actor that meets it, and the
/// node. Corruption of a store ends only its replica, with ec::corrupt.
///
/// A store whose merges are behind gets its batches at a lower rate (`apply_pace.hpp`). The other
/// stores do not wait for it.
#pragma once

#include "actors/base/metrics.hpp"
#include "actors/engine/behavior.hpp"
#include "actors/engine/wake_timer.hpp"
#include "storage/model/disk_room.hpp"
#include "storage/shards/store_messages.hpp"
#include "storage/shards/timed_work.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>

#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

namespace troupe::storage {

struct applier_config {
  /// Applied bytes of one store after which it is flushed. Larger flushes less often;
  /// after a crash more records are applied again.
  std::size_t flush_bytes = std::size_t{64} << 20;

  /// When all stores together have so many applied bytes, the one with the most is flushed.
  /// This bounds their memory, and the time of a start after a crash.
  std::size_t unflushed_bytes_max = std::size_t{64} << 20;

  /// Longest time between applying a record and flushing it. Shorter lets the log be
  /// deleted sooner.
  duration flush_after = std::chrono::seconds{30};

  /// Time between two searches of a store for expired rows. A store in which no row
  /// expires is not searched. After a search that has ended at its limit, the next one begins
  /// as soon as the found rows are deleted.
  duration expiry_interval = std::chrono::milliseconds{100};

  /// Rows that one search looks at, unless it must keep up with writes.
  std::size_t expiry_rows_max = 1'000;

  /// The disk's free space. While space is short, stores are flushed early, so that the log can be
  /// deleted and deleted rows be compacted. May be null.
  disk_room* room = nullptr;
};

using flusher_actor = caf::typed_actor<
  // Makes the applied records of a store durable. Answers with `flush_done`.
  caf::reacts_to<flush_store>>;

/// Spawn function of the flusher. @pre `context` outlives the actor.
flusher_actor::behavior_type
make_flusher(flusher_actor::pointer self, const actors::actor_context* context);

using applier_actor = caf::typed_actor<
  // A replica introduces its store before its first job, and when it has another one.
  caf::reacts_to<serve_store>,
  // From the shards actor: a replica has ended.
  caf::reacts_to<forget_replica>,
  // Applies records. Answers with `batch_applied` when readers see them, and later with
  // `store_flushed`. The replica is also sent `expired_rows` when a search finds some.
  caf::reacts_to<apply_job>,
  // From the flusher.
  caf::reacts_to<flush_done>,
  // Private: the actor's timer.
  caf::reacts_to<caf::tick_atom, std::uint64_t>>;

class applier_state {
public:
  static inline constexpr const char* name = "applier";
  using pointer = applier_actor::stateful_pointer<applier_state>;

  explicit applier_state(pointer self) : self_{self} {}

  void start(
    const actors::actor_context* context, flusher_actor flusher,
    const applier_config& config);

  void on(serve_store& x);
  void on(const forget_replica& x);
  void on(apply_job& x);
  void on(const flush_done& x);
  void tick(std::uint64_t number);

private:
  struct entry {
    std::shared_ptr<store> what;
    replica_actor owner;
    apply_listener feed;
    std::size_t applied_bytes = 0; // Size of records, since the last flush began.
    // `applied_bytes`, or the memory of their changes if that is more.
    std::size_t dirty_bytes = 0;
    time_point dirty_since = time_point::max();
    bool flushing = false;
    std::unique_ptr<timed_work> timed_flush;
    bool has_deleted = false; // Rows were deleted since the last flush began.
    bool flushes_deletes = false;
    time_point search_at = time_point::max(); // When to search for expired rows.
    bool has_more_expired = false;            // The last search has hit its limit.
    std::size_t new_expiring_rows = 0;        // Applied since then.
    std::deque<apply_job> waiting;            // A replica sends one at a time.
    time_point paused_until = time_point::min();
  };

  /// Ends the replica if its store is damaged, or else this actor.
  void give_up(const entry& x, error why);
  void apply_if_due(entry& x);
  void apply(entry& to, apply_job x);
  void pace(shard_id shard, entry& x, std::size_t bytes);
  void end_timed_flush(entry& x);
  void report_full_speed();
  void count_dirty(entry& x);
  void flush_if_due(shard_id shard, entry& x);
  void flush_largest_if_due();
  void flush(shard_id shard, entry& x);
  [[nodiscard]] bool search(shard_id shard, entry& x);
  void search_if_due(shard_id shard, entry& x);
  [[nodiscard]] time_point now() const { return context_->clock->now(); }

  pointer self_;
  const actors::actor_context* context_ = nullptr;
  flusher_actor flusher_;
  applier_config config_;
  std::map<shard_id, entry> stores_;
  std::size_t dirty_bytes_ = 0; // Sum over all stores.
  actors::wake_timer alarm_;
  counter* pauses_ = nullptr;
  std::optional<time_point> last_pause_; // None once the log says that merges keep up.
};

/// Spawn function of the applier, which ends with the error of the first batch that cannot be
/// applied. @pre `context` outlives the actor.
applier_actor::behavior_type make_applier(
  applier_actor::stateful_pointer<applier_state> self,
  const actors::actor_context* context, flusher_actor flusher,
  const applier_config& config);

} // namespace troupe::storage
