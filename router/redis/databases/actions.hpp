/// The actions of the shell command `redis` that show and change the list of databases.
#pragma once

#include "actors/parts/command.hpp"

#include <cstdint>
#include <string_view>
#include <vector>

namespace troupe::router::redis {

struct redis_action {
  std::string_view name;
  std::string_view usage; ///< With the name: "bind KEY SET".
  std::string_view about;
  parts::command_run run; ///< The first of its arguments is the name.
};

/// Returns 0 if the flag is absent.
[[nodiscard]] expected<std::uint32_t> number_of_flag(
  const parts::invocation& x, std::string_view flag, std::uint32_t least,
  std::uint32_t most);

/// Returns all actions. They use the flags --set (a namespace of databases) and --database.
[[nodiscard]] std::vector<redis_action> database_actions();

} // namespace troupe::router::redis
