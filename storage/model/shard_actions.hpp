/// The actions of the shell command `shard`, such as `shard transfer`. Each feature
/// declares its own.
#pragma once

#include "actors/parts/command.hpp"
#include "actors/parts/rpc.hpp"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::storage {

struct shard_action {
  std::string_view name;  ///< The first argument of the command.
  std::string_view usage; ///< For errors: "shard transfer SHARD [NODE]".
  /// The arguments still begin with the name.
  parts::command_run run;
};

/// Lets a former master rejoin that waits for an operator (`storage.rejoin`).
[[nodiscard]] shard_action rejoin_action();
[[nodiscard]] parts::rpc rejoin_query();

/// Compares the rows of all replicas.
[[nodiscard]] shard_action digest_action();
[[nodiscard]] std::vector<parts::rpc> digest_rpcs();

/// Frees the space of deleted and overwritten rows on all nodes.
[[nodiscard]] shard_action compact_action();
[[nodiscard]] std::vector<parts::rpc> compact_rpcs();

/// Lists, shows and replays the records that were removed from the log of a replica. The part
/// `lost-records` of the router answers its questions.
[[nodiscard]] shard_action lost_action();

/// Returns the number of a shard that somebody has typed.
[[nodiscard]] expected<std::uint32_t> shard_number(const std::string& text);

} // namespace troupe::storage
