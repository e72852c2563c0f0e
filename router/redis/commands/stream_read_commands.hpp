/// What other commands need to know of XREADGROUP.
#pragma once

#include "router/redis/commands/data_command.hpp"

#include <string_view>

namespace troupe::router::redis {

[[nodiscard]] std::string_view group_of_xreadgroup(const data_command& x);

} // namespace troupe::router::redis
