/// The health of a shard's replicas, and the repair advice that alerts and `status` give operators.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace troupe::monitor {

/// Why a replica does not take part.
enum class replica_loss : std::uint8_t {
  none,
  node_silent, ///< Its node is a member, but has not reported the replica.
  node_down,
  disk_lost, ///< Its node has come back with an empty data directory.
  damaged,
};

struct replica_info {
  std::string node;
  bool is_missing = false; ///< The node is gone, or cannot use the replica.
  std::uint64_t lag = 0;   ///< The master's log records that the replica lacks.
  bool is_master = false;
  /// How old the data of a slave is; none if the slave does not know.
  std::optional<std::chrono::milliseconds> age{};
  bool is_voter = true; ///< Counts towards the majority.
  replica_loss loss = replica_loss::none;
  std::uint64_t committed = 0; ///< The last committed record that it has.
  bool is_behind = false;      ///< Set by `replica_progress`.
};

struct shard_info {
  std::uint32_t shard = 0;
  bool has_master = false;
  std::vector<replica_info> replicas;
};

/// Joins up to eight items with commas, and counts the rest: "a, b, ... and 3 more".
[[nodiscard]] std::string short_list(const std::vector<std::string>& all);

/// Returns advice on how to get a master for the `shards` that lack one. Mentions the last resort
/// (restoring into a new cluster) if a shard has lost its majority.
[[nodiscard]] std::string remedy_for(const std::vector<shard_info>& shards);

/// A sentence for each node whose replicas are missing in shards that have a master.
[[nodiscard]] std::vector<std::string>
missing_replicas(const std::vector<shard_info>& shards);

/// Finds replicas that do not catch up, however few records they lack. Does no I/O.
class replica_progress {
public:
  /// Sets `is_behind` where a replica still lacks a record that its master had committed at an
  /// earlier call.
  void mark(std::vector<shard_info>& shards);

private:
  // By shard and node.
  std::map<std::pair<std::uint32_t, std::string>, std::uint64_t> goals_;
};

} // namespace troupe::monitor
