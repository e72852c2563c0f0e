/// One replica of a shard: a Raft state machine without I/O, threads or clocks. *Master*, *slave*,
/// *epoch* and *LSN* are Raft's leader, follower, term and log index.
///
/// The caller passes in events (messages, requests of clients, completions of I/O) with the time,
/// and performs the output that each call returns (`replica/output.hpp`). An instance serves one
/// run of a node's process and is not thread-safe. By itself, it only reads rows (values) of the
/// *store*, the database of applied records, through a `row_view`.
///
/// Invariants: `check_invariants`. Cost: an event is O(replicas), and O(log n) in the
/// number of waiting requests; `tick` is O(waiting requests).
///
/// Source: Raft (Ongaro's thesis) for epochs, votes, commits, reads and leases; Kafka's
/// leader epochs (KIP-101) for finding where two logs differ. The terms are MySQL's.
#pragma once

#include "storage/replica/long_job.hpp"
#include "storage/replica/replica_config.hpp"
#include "storage/replica/state.hpp"

#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace troupe::storage {

class replica {
public:
  /// `stored` is the applied state. `commands` may be null if no `command` and no read
  /// will come. Both must outlive the replica.
  replica(replica_config self, const row_view& stored, const evaluator* commands);

  /// Sets the stopwatch by which a master notices that an event takes long (`replica/rests.hpp`).
  void watch_time(stopwatch x) { state_.time_since = std::move(x); }

  /// Starts the replica from the state that was `found` on disk.
  /// @pre no other event was passed in before. `watch_time` may come first.
  [[nodiscard]] replica_output start(recovered found, time_point now);

  [[nodiscard]] replica_output received(const message& m, time_point now);

  /// Does what is due. Call it at `wake_at` of the last output. An earlier call does no harm.
  [[nodiscard]] replica_output tick(time_point now);

  /// Brings the election forward: the master's node is disconnected, or suspected to be dead.
  [[nodiscard]] replica_output master_suspected(time_point now);

  /// The answer has the request's ticket, and is in `answers` of this output or of a later one.
  [[nodiscard]] replica_output write(write_request request, time_point now);
  [[nodiscard]] replica_output read(read_request request, time_point now);

  /// Handles requests that arrived together, in their order: a read sees the writes
  /// before it and none behind it. Their records are appended and shipped together.
  [[nodiscard]] replica_output ask(std::vector<client_request> requests, time_point now);

  /// Checks the lease for evaluated reads. @pre `now` was taken after their rows were read.
  [[nodiscard]] replica_output confirm_reads(time_point now);

  /// Logs which client connections of a node are closed, to free their deduplication state.
  [[nodiscard]] replica_output sessions_closed(dedup_trim_record closed, time_point now);

  /// Appends a no-op record as the point of a backup, even while writes must wait for the store.
  /// Does nothing unless this is a master that serves clients and is not handing over.
  [[nodiscard]] replica_output mark_cut(time_point now);

  /// Handles a request of a hash-slot migration between shards. The answer holds a `slot_reply`.
  [[nodiscard]] replica_output move_slots(move_request request, time_point now);

  /// Hands the mastership over to `to`, or to the best slave. `why` is for people.
  [[nodiscard]] replica_output
  transfer_to(std::optional<replica_id> to, time_point now, std::string why = {});

  /// Reports that a client waits for `count` slaves, so records go to all at once if necessary.
  [[nodiscard]] replica_output slaves_awaited(std::size_t count, time_point now);

  /// A reluctant replica is master only while no other one can be. As master, it hands over
  /// to a slave that is not reluctant. As slave, it stands one election timeout later than
  /// the others, and a `transfer_to` that names it has no effect. `cause` is for people.
  [[nodiscard]] replica_output
  set_reluctant(bool x, time_point now, std::string cause = {});

  /// Reports how full the node's disk is (`replica/full_disk.hpp`).
  [[nodiscard]] replica_output disk_is(disk_level level, time_point now);

  /// Sets the members that the shard should have. A master changes the membership accordingly, one
  /// step at a time. Older versions of `x` are ignored.
  [[nodiscard]] replica_output members_wanted(const wanted_members& x, time_point now);

  /// The store has found rows that have expired. A master deletes them.
  [[nodiscard]] replica_output rows_expired(const expired_rows& found, time_point now);

  // Completions of what an output has asked for.

  /// The log is on disk up to `seq`. `cut` is the truncation count in the output that asked for it.
  [[nodiscard]] replica_output synced_to(std::uint64_t cut, lsn seq, time_point now);

  /// Readers of the store see everything up to `seq`.
  [[nodiscard]] replica_output applied_to(lsn seq, time_point now);

  /// The store would still have everything up to `seq` after a crash.
  [[nodiscard]] replica_output flushed_to(lsn seq, time_point now);

  /// The log on disk has deleted the records up to `base`.
  [[nodiscard]] replica_output released_to(lsn base, time_point now);

  /// Applies the committed records up to `last` at once and then pauses, so that the stores of
  /// several replicas can be compared. Without `last`, applying resumes.
  [[nodiscard]] replica_output hold_applying(std::optional<lsn> last, time_point now);

  /// The snapshot of another replica's store that an output asked for is complete, and not in use
  /// yet. If the returned output has no `install`, the snapshot is no longer needed.
  [[nodiscard]] replica_output
  checkpoint_arrived(const checkpoint_offer& x, time_point now);

  /// Fetching the snapshot has failed. The replica asks its master again.
  [[nodiscard]] replica_output checkpoint_failed(time_point now);

  /// Log and store were replaced, durably, and `stored` shows the new rows.
  [[nodiscard]] replica_output checkpoint_installed(applied_state x, time_point now);

  [[nodiscard]] replica_output
  rows_loaded(const std::vector<finished_load>& loads, time_point now);

  /// A worker thread has evaluated a slow command. No `result`: no worker could take the job.
  [[nodiscard]] replica_output
  job_ended(const long_job& job, std::optional<job_result> result, time_point now);

  /// A scan of the store has ended. `page` is what `read_as_of` has returned for it.
  [[nodiscard]] replica_output page_read(answer page, time_point now);

  [[nodiscard]] replica_output log_was_read(
    const log_read& asked, const std::vector<record_ptr>& records, time_point now);

  /// Returns the `evaluation::notes` of records that were uncommitted when the master stepped down.
  /// Call it after each `became_slave`, and pass them to `evaluator::dropped`.
  [[nodiscard]] std::vector<std::string> take_dropped_notes() {
    return std::exchange(state_.dropped_notes, {});
  }

  /// For status, tests and invariants.
  [[nodiscard]] const replica_state& state() const { return state_; }

private:
  template <class Event>
  replica_output handle(time_point now, Event event);

  replica_state state_;
};

/// Whether this replica may answer reads of level `lease` now.
[[nodiscard]] bool holds_lease(const replica& x, time_point now);

/// Returns a sentence that names the first broken invariant; none when all hold. O(replicas).
[[nodiscard]] std::optional<std::string> check_invariants(const replica_state& s);

} // namespace troupe::storage
