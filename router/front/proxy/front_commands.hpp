/// The shell command `front`.
#pragma once

#include "actors/parts/command.hpp"
#include "router/front/proxy/action.hpp"

#include <vector>

namespace troupe::apps {

[[nodiscard]] parts::command front_command(std::vector<front_action> actions);

} // namespace troupe::apps
