/// Answers `/health`, `/health?data` and `/health?caught_up`.
#pragma once

#include "actors/parts/part.hpp"
#include "router/http/handler_io.hpp"

#include <string_view>

namespace troupe::monitor {

/// Whether the node is ready.
[[nodiscard]] router::http_response show_health(const parts::environment& in);

/// What a request wants to know in addition.
struct health_checks {
  bool data = false;      ///< Whether the node reaches a master of each shard.
  bool caught_up = false; ///< Whether its replicas have caught up since its start.
};

/// Reads the parameters in the query of `target`.
[[nodiscard]] health_checks health_checks_of(std::string_view target);

/// Whether the node is ready, and passes all of `checks`. Answers within seconds.
/// @pre One of `checks` is set.
void show_checked_health(
  const parts::environment& in, health_checks checks,
  const router::http_responder& respond);

} // namespace troupe::monitor
