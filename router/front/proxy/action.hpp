/// An action of the shell command `front` that another folder adds.
#pragma once

#include "actors/parts/command.hpp"

#include <string_view>
#include <vector>

namespace troupe::router::front {

struct action {
  std::string_view name;      ///< The first argument of the command.
  std::string_view arguments; ///< Shown in the help: "[URL] [--tag TAG]".
  std::string_view about;     ///< Continues "front NAME ...", without a full stop.
  std::vector<parts::flag> flags{};
  parts::command_run run{};
};

} // namespace troupe::router::front
