/// What a shard's Raft replica starts with: its identity, its node's settings and its state on
/// disk. The *master* is the leader, *slaves* follow, and the *store* is the database of applied
/// records. Settings that all replicas share are in the CONFIG record
/// (`storage/model/shard_config.hpp`).
#pragma once

#include "storage/model/dedup.hpp"
#include "storage/model/epoch_history.hpp"
#include "storage/model/hard_state.hpp"
#include "storage/model/record.hpp"
#include "storage/model/shard_config.hpp"
#include "storage/model/store.hpp"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace troupe::storage {

class election_turns;

struct replica_config {
  identity who; ///< The ids of cluster, shard and replica.

  /// Counts the starts of the node. Peers use it to ignore messages from earlier starts.
  troupe::incarnation incarnation{1};

  /// The latest format level (version of the log format) of this program. Only tests change it.
  std::uint32_t format_max = newest_format;

  /// A master raises the format level when all members have supported a higher one for so
  /// long. Until then, an update of the program can be taken back.
  duration format_after = std::chrono::minutes{10};

  /// Whether a shard's first master skips `format_after`, since there is no update to roll back.
  bool format_at_founding = false;

  std::uint64_t seed = 0; ///< Seed of all random decisions.

  /// Shared by the replicas of a node. Null: this replica never waits for a turn.
  std::shared_ptr<election_turns> turns;

  /// A master hands over when a sync of its log takes longer, or a load of rows five times as long.
  /// Shorter detects a failing disk sooner; longer tolerates a busy one.
  duration disk_stall = std::chrono::seconds{2};

  /// Maximum bytes of records in one Ship (AppendEntries) message. Larger needs fewer messages;
  /// smaller delays other messages less.
  std::size_t batch_bytes = std::size_t{256} << 10;

  /// Longest time that a write waits for others, so that they share their syncs and
  /// messages. 0 switches that off.
  duration group_delay_max{};

  /// Longest time that records are kept from a slave which their commit does not need. 0
  /// switches that off.
  duration spare_delay_max{};

  /// Maximum bytes of records that are sent to a slave but not acknowledged.
  std::size_t credit_bytes = std::size_t{4} << 20;

  /// Maximum bytes of uncommitted records. Above it, a master answers writes with Busy.
  /// This limits the loss of `async` writes, and the memory use when a majority is slow.
  std::size_t uncommitted_bytes_max = std::size_t{64} << 20;

  /// Maximum bytes of committed records that the store has not applied yet. Above it, a
  /// master lets writes wait in order, and a slave stops receiving records. This limits
  /// the memory use when the store is slow.
  std::size_t unapplied_bytes_max = std::size_t{64} << 20;

  /// Bytes of applied records that a master keeps in memory for slaves that lack them.
  std::size_t tail_bytes = std::size_t{8} << 20;

  /// Replaces `tail_bytes` while hash slots move to another shard, which needs their changes.
  std::size_t move_tail_bytes = std::size_t{64} << 20;

  /// Bytes of applied records that stay in memory when no slave or slot move needs them. A
  /// lagging slave may need them after a failover. Larger slows writes by more cache misses.
  std::size_t spare_tail_bytes = std::size_t{64} << 10;

  /// Maximum bytes of records that the store applies in one batch. The store gets a batch
  /// as soon as so many bytes are committed. Larger saves work; smaller blocks the replica
  /// for shorter times. At most `unapplied_bytes_max`.
  std::size_t apply_bytes_max = std::size_t{1} << 20;

  /// Time that committed records wait for a larger batch. Longer saves work: RocksDB
  /// inserts many ascending rows faster, and a row that changes several times only once.
  duration apply_after = std::chrono::milliseconds{100};

  /// A batch waits up to this many intervals of `apply_after`, as long as it has grown by
  /// `apply_growth_bytes` per interval on average.
  std::uint32_t apply_intervals_max = 5;
  std::size_t apply_growth_bytes = std::size_t{32} << 10;

  /// Maximum bytes of rows that a master keeps in memory although the store has them.
  std::size_t row_bytes_max = std::size_t{16} << 20;

  /// Maximum number of requests that wait for the first commit of a new master, and of
  /// reads that wait for confirmation.
  std::size_t waiting_count_max = 4'096;

  /// Caps the time that a master spends on one event, so a long election timeout delays no clients.
  duration turn_max = std::chrono::milliseconds{20};

  /// Row changes of a slow command's record that enter the master's row cache in one event.
  std::size_t effects_at_once_max = 8'192;

  /// The share of short commands that go to a worker thread like slow ones. For simulations.
  double long_ratio = 0;

  /// Maximum bytes of replies whose reads are not confirmed yet. Above it, reads are
  /// answered with Busy. A single reply may be larger.
  std::size_t reading_bytes_max = std::size_t{64} << 20;

  dedup_limits dedup; ///< Limits of the table that detects repeated writes.
};

/// What is on disk when a replica starts.
struct recovered {
  hard_state hard;              ///< Raft's term (*epoch*) and vote.
  epoch_history history;        ///< Where each epoch begins in the log.
  lsn durable;                  ///< Index of the last record on disk.
  std::vector<record_ptr> tail; ///< All records after `applied.at`.
  applied_state applied;        ///< The store's log position and metadata.

  /// Why the files are damaged, if they are. All other fields are ignored then.
  std::optional<std::string> damage;
};

} // namespace troupe::storage
