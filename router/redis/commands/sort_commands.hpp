/// Tells access control whether a Redis SORT reads further keys through a pattern.
#pragma once

#include "router/redis/commands/data_command.hpp"

#include <string_view>

namespace troupe::router::redis {

/// Returns "BY" or "GET" if `x` is a SORT or SORT_RO that reads keys by a pattern of that option.
/// Else the result is empty.
[[nodiscard]] std::string_view sort_pattern_option(const data_command& x);

} // namespace troupe::router::redis
