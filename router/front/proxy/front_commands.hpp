/// The shell command `front`.
#pragma once

#include "actors/parts/command.hpp"
#include "router/front/proxy/action.hpp"

#include <optional>
#include <string>
#include <vector>

namespace troupe::router::front {

/// In the locator: the file `front.routes`, as the node has read it at its start.
struct file_text {
  std::optional<std::string> text;
};

[[nodiscard]] parts::command front_command(std::vector<action> actions);

} // namespace troupe::router::front
