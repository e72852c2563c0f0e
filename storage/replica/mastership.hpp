/// The state that a replica has only while it is the master (Raft's leader) of its shard. *Slave*,
/// *epoch* and *LSN* are follower, term and log index. A *round* is one numbered heartbeat (*beat*)
/// to all slaves. The *host* is the actor that does the replica's I/O. The *store* is the database
/// of applied records, and a *row* is a value in it. *Spare* slaves are not needed for commits.
#pragma once

#include "storage/model/disk_room.hpp"
#include "storage/model/record_bytes.hpp"
#include "storage/model/requests.hpp"
#include "storage/replica/pending_requests.hpp"
#include "storage/replica/row_table.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <limits>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace troupe::storage {

/// The records on their way to one slave.
struct outgoing_stream {
  struct batch {
    lsn last;
    std::size_t bytes = 0;
  };

  std::uint64_t id = 0;
  lsn begin; ///< The slave had everything up to here when it subscribed.
  lsn sent;  ///< Everything up to here was sent, or was there already.
  std::size_t credit_bytes = 0; ///< The slave's flow-control window.
  std::deque<batch> in_flight;  ///< Sent and not acknowledged.
  std::size_t in_flight_bytes = 0;
  bool reading = false;   ///< The host is reading records from disk.
  time_point progress_at; ///< Last acknowledgement, or first batch after a pause.
};

/// What a master knows about another replica. It was all heard in the master's own epoch.
struct peer {
  bool heard = false; ///< Has answered this master.
  std::uint64_t acked_round = 0;
  time_point acked_sent_at = time_point::min(); ///< When that round was sent.
  lsn match;                                    ///< Has this log on disk up to here.
  lsn durable;                                  ///< Self-reported; only for display.
  lsn applied;
  std::uint32_t format_max = 0; ///< The newest log format that it supports; 0: unknown.
  bool takes_copies = false;    ///< Can install a snapshot of a store.
  bool reluctant = false;       ///< Avoids becoming master.
  bool lags = false;     ///< Has lacked committed records, or been silent, for a while.
  bool is_spare = false; ///< Not needed for commits (`spare_slaves.hpp`).
  disk_level disk = disk_level::ample;
  int close_beats = 0;       ///< Beats for which it has lagged by one batch at most.
  duration handover_pause{}; ///< Back-off; doubles with each failed handover to it.
  time_point handover_after = time_point::min(); ///< The end of that pause.
  std::optional<outgoing_stream> stream;
};

/// Marks a write by which the master deletes expired rows. It gets no answer.
inline constexpr auto no_client = ticket{std::numeric_limits<std::uint64_t>::max()};

/// A client that waits for its write to be acknowledged.
struct write_waiter {
  lsn seq; ///< Its record.
  ticket from;
  ack_mode mode{};
  time_point deadline;
};

/// A *lane* is a queue of requests that keep their order: a hash slot and `evaluator::lane_of`.
using lane_id = std::pair<slot, std::uint64_t>;

/// A row that is in `waiting_lane::rows`. Other lanes may write it meanwhile.
struct watched_row {
  std::size_t lane_count = 0;
  /// Loads up to this number began before the row's last change.
  std::uint64_t outdated_loads = 0;
};

using watched_rows = std::map<row_place, watched_row>;

/// A row that a waiting request has asked for.
struct asked_row {
  watched_rows::iterator watch;
  std::uint64_t load = 0; ///< The number of the last `row_load` that has it.
  bool has_arrived = false;
  std::optional<row> value{};
};

/// A lane that waits for rows from disk, or is *held* so that other commands can go first.
struct waiting_lane {
  std::deque<time_point> arrivals; ///< Times of `requests`, once the lane has been held.
  std::uint64_t load = 0;          ///< The number of the `row_load` under way.
  std::map<row_place, asked_row> rows; ///< For the first request.
  std::vector<asked_row*> loading;     ///< Those of the load under way, in its order.
  std::size_t row_bytes = 0;           ///< Size of `rows`.
  std::size_t round_count = 0;         ///< Number of loads for `rows`.
  std::deque<client_request> requests; ///< In the order of their arrival.
};

struct long_job;

/// Locks a slot while a worker thread evaluates a slow command (`slot_locks.hpp`).
struct slot_lock {
  /// The job has a weak pointer to `life`, and stops when the lock is gone.
  std::shared_ptr<const void> life = std::make_shared<char>();
  std::shared_ptr<const long_job> job; ///< Null once its record is appended.
  lsn needed;                          ///< The job begins when the store has this record.
  bool has_begun = false;
  /// The earliest start of the job. Postponed if the workers have refused it.
  time_point begins_at = time_point::min();
  std::optional<row_table::partial_record> adding; ///< Its write, cached in parts.
  time_point since;
  time_point due; ///< The deadline of the job, or the time for the next part of `adding`.
  std::deque<client_request> waiting;
  std::map<request_id, std::size_t> indexes; ///< In `waiting`; wrong after an expiry.
};

/// Opaque data of an evaluated command, passed to `evaluator::committed` when record `seq` commits.
struct pending_notes {
  lsn seq;
  std::string bytes;
};

/// A read that has its reply and waits until the reply may be sent.
struct pending_read {
  ticket from;
  read_level level = read_level::lease;
  time_point deadline;
  std::string reply;
  lsn index;              ///< The reply shows records up to here: they must be committed.
  bool confirmed = false; ///< The lease was checked after the rows were read.
  std::uint64_t round = 0; ///< A majority must acknowledge this round; 0 with a lease.
  bool scanning = false;   ///< The host still reads the reply.
};

/// A handover of the mastership to a slave.
struct transfer {
  replica_id to;
  time_point deadline{};         ///< When to give up on `to`.
  bool asked = false;            ///< TransferNow was sent.
  bool to_any = false;           ///< If `to` fails, try the next best slave.
  std::set<replica_id> failed{}; ///< Slaves that were too late.
  std::string why;               ///< For people.
};

/// The first phase of a handover, in which writes go on.
struct catch_up {
  transfer what;
  lsn goal; ///< The end of the log at `since`.
  time_point since;
  lsn first_commit; ///< The master's commit when the attempt began.
};

/// The period in which a slave must answer and get the log up to `commit`, or else it lags.
struct lag_period {
  time_point since = time_point::min();
  lsn commit;
};

/// A step of a slot migration between shards that is appended, and not applied yet.
struct pending_step {
  ticket from;
  record_ptr what;

  [[nodiscard]] const slot_move_record& step() const {
    return std::get<slot_move_record>(what->payload());
  }
};

/// A slot migration is expected to ask for the changes after `after`, before the time `until`.
struct awaited_export {
  lsn after;
  time_point until = time_point::min();
};

/// The records after `released` wait to be committed together (`group_commit.hpp`).
struct commit_group {
  lsn released; ///< The last record that may go to the disk and to the slaves.
  /// The waiting records are released at this time at the latest.
  time_point release_at = time_point::max();
  bool is_urgent = false;   ///< One of them must be released at the end of this event.
  time_point released_at{}; ///< When the previous group was released.
  std::uint64_t count = 0;  ///< The size of the previous group; 0 once it is committed.
};

/// The clients of the last commit, whose next writes a group waits for (`group_commit.hpp`).
struct expected_clients {
  std::uint64_t count = 0; ///< 0 if nobody is expected.
  time_point since{};
  lsn log_end;                  ///< The end of the log at `since`.
  bool has_waited = false;      ///< A record has waited only for them.
  std::uint32_t pause = 0;      ///< Back-off; grows with each useless wait.
  std::uint32_t pause_left = 0; ///< Commits left before groups wait again.
};

/// The records after `shared` are withheld from the spare slaves for a while (`spare_slaves.hpp`).
struct spared_records {
  lsn shared; ///< The last record that may go to all slaves.
  time_point shared_at = time_point::min(); ///< When `shared` was set.
  /// The spare slaves get the kept records at this time at the latest.
  time_point share_at = time_point::max();
  lsn commit; ///< The commit position when `stalled_at` was last planned.
  /// If the commit position has not moved by then, a needed slave counts as stalled.
  time_point stalled_at = time_point::max();
  /// Until then no records are kept, because a client has waited for a spare slave.
  time_point awaited_until = time_point::min();
};

/// Where long replies are kept for retries: the deduplication table, or rows (`reply_rows.hpp`).
struct placed_replies {
  struct own_row {
    slot in;
    time_point expires_at;
  };

  /// Sizes of the replies that the table will get when their records are applied.
  std::deque<std::pair<lsn, std::size_t>> unapplied;
  std::size_t unapplied_bytes = 0;
  std::map<request_id, std::size_t> sizes; ///< Sizes of the table's larger replies.
  std::map<request_id, own_row> rows;
  time_point sweep_at = time_point::min(); ///< When to delete expired `rows` next.
};

struct mastership {
  mastership(const row_view& store, std::size_t row_bytes_max, std::uint64_t seed)
      : rows{store, row_bytes_max, seed} {}

  [[nodiscard]] bool is_handing_over() const { return catching_up || handover; }

  time_point since;       ///< When this replica was elected.
  lsn start;              ///< The first record of this epoch.
  bool announced = false; ///< That record is committed, and `became_master` was told.

  time_point beat_at; ///< When the next round is due.
  std::uint64_t round = 0;
  std::map<std::uint64_t, time_point> sent_at; ///< When the recent rounds were sent.
  std::uint64_t read_round = 0; ///< The newest round that was sent for a read.
  bool round_wanted = false;    ///< A read waits for the round after that one.
  bool lease_given_up = false;  ///< A handover has ended lease reads for this epoch.

  std::map<replica_id, peer> peers;
  std::optional<time_point> newer_format_since; ///< All members support a higher level.
  std::optional<time_point> unsynced_since; ///< The own disk lacks records since then.
  std::optional<catch_up> catching_up;
  std::optional<transfer> handover; ///< The second phase, in which the log must not grow.
  lag_period lag;

  commit_group group;
  expected_clients expected;
  spared_records sparing;
  record_buffer records;     ///< Allocates new records.
  pending_requests requests; ///< Writes that are logged but not applied.
  placed_replies replies;
  row_table rows; ///< Unapplied and recently used rows.
  /// The newest record that changes the outbox (queued outgoing messages) or deletes expired rows.
  /// It is applied after one batching interval only: the outbox keeps such records in memory until
  /// they are stored, and the search for expired rows continues after the deletions are stored.
  lsn last_urgent;
  /// The last deletion of a search that has left expired rows. It is applied without waiting.
  lsn search_waits_for;
  std::deque<write_waiter> waiters; ///< In the order of their records.
  /// Requests that came before `start` was applied, or while their slot moves or the store is behind.
  std::deque<client_request> early;
  std::size_t paced_bytes
    = 0; ///< The size of the writes in `early` that wait for the store.
  /// After a slow event, the master yields its thread until this time; `max()` if it does not.
  time_point rests_until = time_point::max();
  std::deque<client_request> deferred; ///< Requests that wait for `rests_until`.
  std::map<lane_id, waiting_lane> loads;
  std::map<std::uint64_t, lane_id> lane_of_load; ///< By the number of each running load.
  time_point loads_moved_at; ///< When a load last ended, or began while none ran.
  watched_rows watched;
  /// The held lanes in `loads`, by the arrival of their first request.
  std::map<slot, std::multimap<time_point, lane_id>> held;
  std::map<slot, slot_lock> locks;
  std::deque<pending_notes> notes; ///< In the order of their records.
  std::size_t note_bytes = 0;
  std::list<pending_read> reads; ///< In the order of their arrival.
  std::size_t read_bytes = 0;    ///< Bytes of their replies.

  std::optional<pending_step> moving;
  std::list<pending_step> later_pages; ///< The `receive` steps that follow `moving`.
  awaited_export exporting;

  /// A lower bound of the deadlines of all waiting clients.
  time_point deadline = time_point::max();
};

} // namespace troupe::storage
