/// The *parts* (modules) of a node that store data: shards, placement, disk space and clock checks.
/// Parts share objects by type through the *locator*. Also has the actions of the command `shard`.
#pragma once

#include "actors/parts/command.hpp"
#include "actors/parts/part.hpp"
#include "actors/parts/rpc.hpp"
#include "storage/shards/replica_observer.hpp"
#include "storage/store/store_config.hpp"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::storage {

/// What the process provides for shards.
struct shards_tools {
  store_opener open_store{};            ///< Opens a replica's database.
  copy_checker check_copy{};            ///< Verifies a snapshot of a database.
  replica_observer* observer = nullptr; ///< Sees all replicas; may be null.
  memory_plan memory{};                 ///< The sizes of caches and buffers.
  double long_ratio = 0; ///< Simulations: share of short commands run on workers.
};

/// Runs the node's replicas of shards. Needs `shards_tools` and `cluster::charter` (the founding
/// settings) in the locator; publishes `shards_actor`.
[[nodiscard]] parts::part shards_part();

/// Decides where the replicas are. Needs the shards; publishes `placer_actor`.
[[nodiscard]] parts::part placement_part();

/// Watches the disk, and frees space when it is short. Publishes `disk_room*`. Refills the
/// `ballast*` (a file that reserves disk space) in the locator, if there is one.
[[nodiscard]] parts::part space_part();

/// A subcommand of the shell command `shard`, such as `shard transfer`.
struct shard_action {
  std::string_view name;  ///< The first argument of the command.
  std::string_view usage; ///< For errors: "shard transfer SHARD [NODE]".
  /// Runs the action. Its arguments still begin with `name`.
  parts::command_run run;
};

/// Returns the actions that check and repair replicas: `rejoin`, `digest`, `compact` and `lost`.
[[nodiscard]] std::vector<shard_action> maintenance_actions();
[[nodiscard]] std::vector<parts::rpc> maintenance_rpcs();

/// Runs `shard compact --wait`, which needs the rpc on all nodes.
[[nodiscard]] error compact_and_wait(
  const parts::rpc_context& in, const parts::invocation& call,
  parts::receiver<parts::shown> done);
[[nodiscard]] parts::rpc compaction_wait_rpc();

/// Parses a shard number from a command's argument.
[[nodiscard]] expected<std::uint32_t> shard_number(const std::string& text);

/// Compares the nodes' wall clocks. Needs the shared `guarded_clock*` in the locator. Must start
/// before the shards.
[[nodiscard]] parts::part clocks_part();

/// Compares the health of this node with that of its peers.
[[nodiscard]] parts::part sickness_part();

} // namespace troupe::storage
