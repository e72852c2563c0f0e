/// The `storage.*` settings of a node's shards. Each shard is a Raft group with a *master* (leader)
/// and *slaves*; each replica applies its log to a database, the *store*. The first group of
/// settings comes from the first founding node's file, applies to all nodes and never changes.
#pragma once

#include "actors/base/config_key.hpp"
#include "actors/base/error.hpp"
#include "storage/model/shard_config.hpp"
#include "storage/store/store_config.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::storage {

/// What a former master (Raft leader) does with records that no other replica has.
enum class rejoin_mode : std::uint8_t {
  automatic, ///< It gives them up, and saves them in `lost+found`.
  manual,    ///< It gives them up only after an operator has agreed.
};

[[nodiscard]] std::string to_string(rejoin_mode x);

/// Who makes the durable writes of the log.
enum class log_io_mode : std::uint8_t { io_uring, thread };

[[nodiscard]] std::string to_string(log_io_mode x);

struct storage_config {
  // -- fixed when the cluster is founded; see also `shard_timing`

  std::uint32_t shard_count = 4;   ///< Without the metadata shard.
  std::uint32_t replica_count = 0; ///< Per shard. 0: one per founding node, at most 3.
  ack_mode ack = ack_mode::quorum; ///< Which disks must have a write before its reply.
  std::chrono::milliseconds beat{100}; ///< Heartbeat interval.
  std::chrono::milliseconds election_timeout{1'000};
  std::chrono::milliseconds lease{500}; ///< The master's read lease. 0: none.
  std::uint32_t drift_percent = 10;     ///< Clock rate difference that leases tolerate.

  // -- each node's own; see also `replica_config`

  std::chrono::milliseconds disk_stall{2'000}; ///< A slower sync ends leadership.
  /// New log formats are used once all replicas have supported them for this long.
  std::chrono::milliseconds format_after{600'000};
  bool format_at_founding = true; ///< A new shard skips `format_after`.
  std::size_t segment_bytes = std::size_t{64} << 20; ///< Size of a log file.
  std::size_t log_keep_bytes = std::size_t{1} << 30; ///< Per shard, for absent replicas.
  log_io_mode log_io = log_io_mode::io_uring;
  std::size_t resync_rate = std::size_t{64} << 20;  ///< Snapshot bytes received a second.
  std::size_t batch_bytes = std::size_t{256} << 10; ///< Limit of a message to a slave.
  std::size_t credit_bytes = std::size_t{4} << 20;  ///< Unacknowledged, per slave.
  /// Beyond either of these two limits of a shard, clients must retry their writes.
  std::size_t uncommitted_bytes_max = std::size_t{64} << 20;
  std::size_t unapplied_bytes_max = automatic_bytes;
  std::size_t move_tail_bytes = std::size_t{64} << 20; ///< Log in memory for slot moves.
  std::chrono::milliseconds group_commit_delay{2};     ///< Longest wait for more writes.
  std::chrono::milliseconds spare_delay{20}; ///< Batching for slaves beyond the majority.
  std::chrono::milliseconds apply_interval{100}; ///< Batching of writes to the store.
  std::uint32_t apply_intervals_max = 5; ///< Intervals that a busy shard may batch.
  std::size_t row_table_bytes = automatic_bytes; ///< The masters' row caches, together.
  std::uint32_t loader_count = 4;                ///< Threads that read rows from disk.
  /// Memory for the replies to writes that may be retried: per client, and per shard.
  std::size_t client_reply_bytes_max = std::size_t{1} << 20;
  std::size_t reply_bytes_max = std::size_t{16} << 20;
  std::chrono::milliseconds flush_after{30'000}; ///< Longest delay of a store's flush.
  std::chrono::milliseconds scrub_interval{86'400'000}; ///< Between checks for damage.
  std::size_t scrub_rate = std::size_t{32} << 20;       ///< Bytes checked per second.
  rejoin_mode rejoin = rejoin_mode::automatic;

  /// Time between searches for expired keys. A shard in which no key expires is not searched.
  std::chrono::milliseconds expiry_interval{100};
  std::uint32_t expiry_rows_max = 1'000; ///< Keys that one search usually deletes.

  /// Not configurable: `following()` lowers this limit to half of the stores' write buffer.
  std::size_t unflushed_bytes_max = automatic_bytes;

  /// Limits the unapplied records of all shards. Not configurable: `following()` uses the plan.
  std::size_t backlog_bytes = automatic_bytes;

  /// Returns one replica's limit of unapplied bytes: `unapplied_bytes_max`, or if that is
  /// automatic, a share of `backlog_bytes` among `share_count` (not 0) replicas, at least 2 MiB.
  [[nodiscard]] std::size_t unapplied_share(std::size_t share_count) const;

  /// Returns the upper bound of `unapplied_share`.
  [[nodiscard]] std::size_t unapplied_share_max() const;

  /// Returns a copy of the settings in which the sizes of `plan` replace the automatic ones.
  [[nodiscard]] storage_config following(const memory_plan& plan) const;

  /// The settings with their descriptions and ranges.
  [[nodiscard]] static const std::vector<config_key>& keys();

  /// Returns none, or ec::invalid_config naming the key, the value and the allowed range.
  [[nodiscard]] error validate() const;
};

/// Returns the length of the log's files. They are shorter than configured if otherwise they
/// would need more disk space than the records that are kept.
[[nodiscard]] std::size_t segment_bytes_of(const storage_config& x);

/// Returns the settings that are fixed at founding.
[[nodiscard]] shard_timing timing_of(const storage_config& x);

/// Parses "async", "semi" or "quorum". For any other text, returns false and does not
/// change `result`.
[[nodiscard]] bool parse(std::string_view text, ack_mode& result);

} // namespace troupe::storage
