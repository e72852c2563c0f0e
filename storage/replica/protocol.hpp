/// The Raft messages between the replicas of a shard. *Master*, *slave*, *epoch* and `lsn` are
/// leader, follower, term and log index. `ship` and `beat` together do the work of AppendEntries: a
/// slave sends `subscribe`, and then gets a *stream* of `ship`s. An *incarnation* counts the starts
/// of a node.
/// A message may be lost, late, duplicated, or overtaken by another. Each message has its sender's
/// epoch. `replica/inbox.hpp` decides what happens when the epochs of sender and receiver differ.
#pragma once

#include "storage/model/disk_room.hpp"
#include "storage/model/epoch_history.hpp"
#include "storage/model/record.hpp"

#include <cstddef>
#include <cstdint>
#include <string>
#include <variant>
#include <vector>

namespace troupe::storage {

/// Asks whether the receiver would vote for the sender in epoch `next`. It changes
/// nothing at the receiver.
struct pre_vote {
  static constexpr auto name = "pre_vote";

  epoch next;
  position end; ///< End of the sender's log.

  friend bool operator==(const pre_vote&, const pre_vote&) = default;
};

enum class vote_refusal : std::uint8_t {
  none = 1,   ///< The pre-vote is granted.
  stale = 2,  ///< `next` is not above the receiver's epoch.
  sticky = 3, ///< The receiver has or is a live master. Ask again after `sticky_for`.
  behind = 4, ///< The sender's log is behind the receiver's.
};

struct pre_vote_reply {
  static constexpr auto name = "pre_vote_reply";

  epoch next; ///< As in the `pre_vote`.
  vote_refusal why = vote_refusal::none;
  duration sticky_for{};

  friend bool operator==(const pre_vote_reply&, const pre_vote_reply&) = default;
};

/// Asks for a vote in the sender's epoch.
struct vote {
  static constexpr auto name = "vote";

  position end; ///< End of the sender's log.

  /// The master has started this election itself (`transfer_now`), so receivers may vote
  /// although they have heard the master recently.
  bool transfer = false;

  friend bool operator==(const vote&, const vote&) = default;
};

struct vote_reply {
  static constexpr auto name = "vote_reply";

  bool granted = false;

  friend bool operator==(const vote_reply&, const vote_reply&) = default;
};

/// A master's heartbeat. From `round` in an acknowledgement, the master knows when it was sent.
struct beat {
  static constexpr auto name = "beat";

  std::uint64_t round = 0;
  lsn commit;
  /// All configured replicas have the log up to and including this record. Later records
  /// must not be deleted yet.
  lsn keep_from;
  bool for_read = false; ///< A read waits for this round.

  // With these, a slave knows how old its rows are (`replica/freshness.hpp`).
  /// The newest round that the receiver had acknowledged before this one began. 0 if there
  /// is none, or while `commit` may lack records of earlier masters.
  std::uint64_t heard = 0;
  std::uint64_t confirmed = 0; ///< The newest round that a majority has acknowledged.

  /// The receiver has acknowledged the log up to here. If it has less, its disk has lost data.
  lsn acked{};

  friend bool operator==(const beat&, const beat&) = default;
};

struct beat_ack {
  static constexpr auto name = "beat_ack";

  std::uint64_t round = 0;
  /// How far the sender's log is synced. Only for display: the master may lack these records.
  lsn durable;
  lsn applied;
  bool for_read = false;               ///< As in the beat.
  bool reluctant = false;              ///< The sender avoids becoming master.
  disk_level disk = disk_level::ample; ///< How full the sender's disk is.

  friend bool operator==(const beat_ack&, const beat_ack&) = default;
};

/// Asks the master to send its log, and says where the sender's own log is.
struct subscribe {
  static constexpr auto name = "subscribe";

  std::uint64_t stream = 0; ///< Random; names the stream.
  position end;
  std::vector<epoch_start> history; ///< From the last known commit on.
  std::uint64_t credit_bytes = 0;   ///< The flow-control window, as in `ship_ack`.
  std::uint32_t format_max = 1;     ///< The newest log format that the sender supports.
  bool takes_copies = false; ///< Knows `needs_checkpoint`, unlike earlier versions.

  friend bool operator==(const subscribe&, const subscribe&) = default;
};

/// Records that follow `prev`. There are none when the slave has everything or gives no
/// credit, or when the next records must first be read from disk. Even an empty `ship`
/// tells the slave that its log equals the master's up to `prev`.
struct ship {
  static constexpr auto name = "ship";

  std::uint64_t stream = 0;
  position prev;
  std::vector<record_ptr> records;
  lsn commit;

  /// Compares the records, not the pointers to them.
  friend bool operator==(const ship& a, const ship& b);
};

/// Says that the sender has the master's log on disk up to `acked`.
struct ship_ack {
  static constexpr auto name = "ship_ack";

  lsn acked;
  lsn applied;
  /// How many bytes may be under way. 0 pauses the stream until a later message gives
  /// credit. With any other value one batch may be under way, however large it is.
  std::uint64_t credit_bytes = 0;
  bool asks_commit = false; ///< A reader waits for the master's commit position.

  friend bool operator==(const ship_ack&, const ship_ack&) = default;
};

/// Tells a slave that its log equals the master's only up to `common`.
struct diverged {
  static constexpr auto name = "diverged";

  std::uint64_t stream = 0;
  position common;

  friend bool operator==(const diverged&, const diverged&) = default;
};

/// Tells a slave that the master's log no longer has the next records of the stream, so the
/// slave needs a snapshot of the database.
struct needs_checkpoint {
  static constexpr auto name = "needs_checkpoint";

  std::uint64_t stream = 0;
  position common; ///< The last record that both logs had, as far as it is known.

  friend bool operator==(const needs_checkpoint&, const needs_checkpoint&) = default;
};

/// Asks the receiver to stand for election first, because its log is fresher. Sent by a
/// replica whose pre-vote was refused as `behind`.
struct stand_please {
  static constexpr auto name = "stand_please";

  friend bool operator==(const stand_please&, const stand_please&) = default;
};

/// Hands the leadership over: the receiver starts an election at once (Raft's TimeoutNow).
struct transfer_now {
  static constexpr auto name = "transfer_now";
  static constexpr auto why_bytes_max = std::size_t{200};

  std::string why{}; ///< For people. Empty from earlier versions.

  friend bool operator==(const transfer_now&, const transfer_now&) = default;
};

/// The answer to a message that has an old epoch, or is addressed to an old incarnation
/// of the replica that answers. The header has the current epoch and incarnation.
struct stale {
  static constexpr auto name = "stale";

  friend bool operator==(const stale&, const stale&) = default;
};

using message_body = std::variant<
  pre_vote, pre_vote_reply, vote, vote_reply, beat, beat_ack, subscribe, ship, ship_ack,
  diverged, needs_checkpoint, stand_please, transfer_now, stale>;

struct message {
  cluster_id cluster;
  shard_id shard;
  replica_id from;
  incarnation from_incarnation;
  replica_id to;
  incarnation to_incarnation; ///< 0 when the sender has not heard from the receiver yet.
  lsn config;                 ///< Log index of the sender's membership record.
  epoch at;                   ///< The sender's epoch.
  message_body body;

  friend bool operator==(const message&, const message&) = default;
};

/// Returns the name of the message's type, such as "ship".
[[nodiscard]] const char* name_of(const message_body& x);

} // namespace troupe::storage
