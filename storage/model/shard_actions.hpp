/// The actions of the shell command `shard`, such as `shard transfer`.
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

/// Returns the actions that check and repair replicas: `rejoin`, `digest`, `compact` and `lost`.
[[nodiscard]] std::vector<shard_action> maintenance_actions();
[[nodiscard]] std::vector<parts::rpc> maintenance_rpcs();

/// Returns the number of a shard that somebody has typed.
[[nodiscard]] expected<std::uint32_t> shard_number(const std::string& text);

} // namespace troupe::storage
