/// What MONITOR shows of a command.
#pragma once

#include "actors/base/time.hpp"
#include "router/redis/port/client_state.hpp"

#include <string>

namespace troupe::router::redis {

/// Returns a line such as `1700000000.000042 [3 127.0.0.1:50000] "GET" "a"`. It has no
/// credentials, and only the first 64 KiB of a request.
[[nodiscard]] std::string monitor_line(
  const command_spec& spec, request_arguments request, const client_state& by,
  wall_point at);

} // namespace troupe::router::redis
