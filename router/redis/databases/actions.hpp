/// The actions (subcommands) of `redis` in the operator's shell that show and change Redis
/// databases.
#pragma once

#include "actors/parts/command.hpp"

#include <cstdint>
#include <string_view>
#include <vector>

namespace troupe::router::redis {

struct redis_action {
  std::string_view name;
  std::string_view usage; ///< With the name: "bind KEY SET".
  std::string_view about; ///< The help text.
  parts::command_run run; ///< The handler. Its first argument is the action's name.
};

/// Parses the value of `flag` as a number from `least` to `most`. Returns 0 if the flag is absent.
[[nodiscard]] expected<std::uint32_t> number_of_flag(
  const parts::invocation& x, std::string_view flag, std::uint32_t least,
  std::uint32_t most);

/// Returns all actions. They use the flags --set (a namespace of databases) and --database.
[[nodiscard]] std::vector<redis_action> database_actions();

} // namespace troupe::router::redis
