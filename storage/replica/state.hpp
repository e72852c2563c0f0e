/// The Raft state of one replica of a shard, and of its applied data (the *store*). *Master*,
/// *slave*, *epoch* and *LSN* are leader, follower, term and log index. The *host* does the I/O.
///
/// The rules of the protocol are functions over this state, grouped in files such as
/// `election.hpp`. The head of each file names the fields that it owns. Nothing here
/// survives a crash: what must survive is in `replica_output` first.
#pragma once

#include "actors/base/random.hpp"
#include "storage/model/evaluator.hpp"
#include "storage/model/shard_config.hpp"
#include "storage/replica/freshness.hpp"
#include "storage/replica/log_tail.hpp"
#include "storage/replica/mastership.hpp"
#include "storage/replica/output.hpp"
#include "storage/replica/replica_config.hpp"
#include "storage/replica/time_budget.hpp"

#include <algorithm>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>

namespace troupe::storage {

/// Raft's pre-vote: a slave asks the others whether they would vote for it in the epoch `next`.
struct campaign {
  epoch next;
  std::set<replica_id> in_favour;
};

/// A slave that stands for election.
struct candidacy {
  std::set<replica_id> votes;
};

/// The elections since a master has last lasted for a while.
struct election_backoff {
  std::uint64_t ballot_count = 0;     ///< Epochs in which this replica has voted.
  std::uint64_t asking_count = 0;     ///< Pre-votes that its timer has begun.
  std::uint64_t unanswered_count = 0; ///< Those since the last message of a peer.
  bool has_turn = false;              ///< Has taken one of `replica_config::turns`.
};

/// The records that a slave gets from its master.
struct incoming_stream {
  std::uint64_t id = 0;
  bool open = false;        ///< Subscribed, and no answer came yet.
  bool established = false; ///< The master has answered, in this epoch.
  bool stopped = false;     ///< The last flow-control window granted was 0.
  time_point opened_at;
  bool lacks_room = false; ///< The disk is too full for the next record.
};

/// A complete copy of the store of another replica.
struct checkpoint_offer {
  position at;     ///< It has applied everything up to here.
  epoch of_source; ///< The epoch in which the other replica was then.
};

/// How far this slave is in replacing its log and store by a copy.
struct copying_state {
  lsn common;                             ///< Later records may be only here.
  std::optional<checkpoint_offer> next{}; ///< The complete copy, to be installed.
  bool installing = false;                ///< The host was told to install it.
};

/// Reads at a slave that wait until its store shows enough.
struct late_reads {
  /// In the order of their arrival, each with the end of its wait.
  std::deque<std::pair<read_request, time_point>> waiting;
  lsn looked_at; ///< What was applied when they were checked last.
  lsn asked_for; ///< The master was asked whether this record is committed.
  time_point wake_at = time_point::max(); ///< When one of them has waited for too long.
};

struct replica_state {
  replica_config self;
  random_source random{0};
  const row_view* stored = nullptr;    ///< Reads the store.
  const evaluator* commands = nullptr; ///< Executes the clients' commands.
  const precedence* order = nullptr;   ///< `commands`, if that implements it.
  stopwatch time_since;                ///< May be empty.

  // What is on disk, or is being written.
  epoch at; ///< The current epoch.
  std::optional<replica_id> voted_for;
  log_tail log;
  std::uint64_t cut = 0; ///< Counts the truncations of the log.
  lsn durable;

  // The applied state.
  lsn applied;  ///< Readers of the store see everything up to here.
  lsn applying; ///< Handed to the store up to here.
  lsn flushed;  ///< Would survive a crash up to here.
  time_point apply_at = time_point::max(); ///< When committed records have waited enough.
  std::uint32_t apply_intervals = 0;       ///< Batching intervals passed at `apply_at`.
  std::optional<lsn> apply_until;          ///< No later record goes to the store.
  slot_ownership slots;                    ///< The hash slots that the shard serves.
  dedup_table dedup;                       ///< Replies to writes that clients may repeat.

  // The state of the protocol. At most one of `candidate` and `master` is set.
  bool quarantined = false; ///< Out of service; see `quarantine`.
  lsn commit;
  lsn verified; ///< The log equals that of this epoch's master up to here.
  std::optional<replica_id> known_master;
  std::optional<epoch> running_since; ///< See `replica_status::running_since`.
  std::optional<campaign> asking;
  std::optional<candidacy> candidate;
  std::optional<mastership> master;

  time_point sticky_until; ///< No vote is given before this time.
  time_point election_at;
  int stand_please_count = 0; ///< Times it asked a peer to stand since hearing a master.
  bool reluctant = false;     ///< Avoids becoming master (`replica::set_reluctant`).
  bool has_yielded = false;   ///< Has skipped an election timeout out of reluctance.
  std::string reluctance_cause; ///< For people.
  /// How often a `peer::reluctant` or a `peer::lags` has changed.
  std::uint64_t fitness_changes = 0;
  election_backoff backoff;
  time_point following_since; ///< When `known_master` was first heard.
  std::string vacancy_cause;  ///< Why the last master has gone, if that is known.

  disk_level disk = disk_level::ample; ///< How full this node's disk is.
  /// Bytes of records that `makes_room_for` may still accept on an exhausted disk.
  std::size_t grace_bytes = 0;

  incoming_stream stream;
  freshness age; ///< Age of a slave's rows.
  late_reads late;
  std::optional<copying_state> copying;
  std::optional<wanted_members> wanted; ///< The members that the shard should have.
  lsn keep_from;        ///< From the master: all replicas have the log up to here.
  lsn released;         ///< The host may delete the log up to here.
  lsn released_if_full; ///< The same, but only if the log is too large.
  lsn last_acked;       ///< The largest acknowledgement sent in this epoch.
  std::uint64_t own_requests = 0; ///< Number of the last write that no client asked for.
  std::uint64_t load_count = 0;   ///< Loads of rows that were asked for.
  std::vector<std::string> dropped_notes;         ///< See `replica::take_dropped_notes`.
  std::size_t scan_count = 0;                     ///< Pages that the host is reading.
  std::map<replica_id, incarnation> incarnations; ///< Each peer's last known start count.

  [[nodiscard]] replica_id id() const { return self.who.replica; }
  [[nodiscard]] const shard_config& config() const { return log.config(); }
  [[nodiscard]] const shard_timing& timing() const { return log.config().timing; }
  /// A master begins no request in an event that has taken this long (`rests.hpp`).
  [[nodiscard]] duration turn_budget() const {
    return std::min<duration>(self.turn_max, duration{timing().election_timeout} / 50);
  }
  /// An evaluation that takes longer goes to a worker (`slot_locks.hpp`).
  [[nodiscard]] duration evaluation_budget() const { return turn_budget() / 2; }
  /// Ignores the own membership record, which may be stale: a candidate asks only its voters.
  [[nodiscard]] bool may_vote() const { return !quarantined; }
  [[nodiscard]] bool may_stand() const {
    return !quarantined && config().is_voter(id()) && !(copying && copying->next);
  }
  [[nodiscard]] replica_role role() const {
    return master      ? replica_role::master
           : candidate ? replica_role::candidate
                       : replica_role::slave;
  }
};

/// The handling of one event: the state to change, the output to fill, and the time.
struct turn {
  replica_state& s;
  replica_output& out;
  time_point now;
  bool is_fresh = false; ///< This event has already checked that a majority is heard.
  time_budget of_slave_reads{&s.time_since};
};

/// Sends a message of the current epoch.
void send(turn& t, replica_id to, message_body body);

/// Send a copy to every other member, or to every other voter.
void send_to_members(turn& t, const message_body& body);
void send_to_voters(turn& t, const message_body& body);

/// Lets the host make epoch and vote durable before it performs anything else.
void persist(turn& t);

/// Moves to a newer epoch and forgets everything that was known of the old one.
/// @pre `newer` is above the current epoch.
void adopt(turn& t, epoch newer);

/// Takes this replica out of service because its data is damaged: it neither votes nor
/// acknowledges from now on.
void quarantine(turn& t, std::string why);
void quarantine(turn& t, was_quarantined why);

} // namespace troupe::storage
