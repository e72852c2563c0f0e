/// The shell command `certificate`, and the rpcs behind it.
#pragma once

#include "actors/parts/command.hpp"

#include <vector>

namespace troupe::router::front {

[[nodiscard]] parts::command certificate_command();
[[nodiscard]] std::vector<parts::rpc> certificate_rpcs();

} // namespace troupe::router::front
