/// Answers `/health` and `/health?data`.
#pragma once

#include "actors/parts/part.hpp"
#include "router/http/handler_io.hpp"

#include <string_view>

namespace troupe::monitor {

/// Whether the node is ready.
[[nodiscard]] router::http_response show_health(const parts::environment& in);

/// Whether the query of `target` has the parameter `data`.
[[nodiscard]] bool asks_for_data(std::string_view target);

/// Whether the node is ready, and reaches a master of each shard. Answers within seconds.
void show_data_health(
  const parts::environment& in, const router::http_responder& respond);

} // namespace troupe::monitor
