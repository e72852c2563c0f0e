/// Answers the HTTP probes `/health`, `/health?data` and `/health?caught_up` for the node `in`.
#pragma once

#include "actors/parts/part.hpp"
#include "router/http/handler_io.hpp"

#include <string_view>

namespace troupe::monitor {

/// Returns 200 if the node is ready, otherwise 503. The JSON body names the node's phase.
[[nodiscard]] router::http_response show_health(const parts::environment& in);

/// The optional checks that a request asks for, beyond readiness.
struct health_checks {
  bool data = false;      ///< Whether the node reaches a master of each shard.
  bool caught_up = false; ///< Whether its replicas have caught up since its start.
};

/// Reads the parameters in the query of `target`.
[[nodiscard]] health_checks health_checks_of(std::string_view target);

/// Responds within seconds: 200 if the node is ready and passes all `checks`, otherwise 503.
/// @pre One of `checks` is set.
void show_checked_health(
  const parts::environment& in, health_checks checks,
  const router::http_responder& respond);

} // namespace troupe::monitor
