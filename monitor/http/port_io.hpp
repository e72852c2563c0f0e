/// The node's HTTP server: web console, admin API, health checks, metrics and service calls.
#pragma once

#include "actors/parts/part.hpp"

#include <memory>

namespace troupe::monitor {

/// Listens on `http.listen` for the node `in`, and serves until the result is destroyed. Fails with
/// ec::in_use, ec::system or ec::invalid_config, naming the setting at fault.
[[nodiscard]] expected<std::unique_ptr<parts::port>>
open_http_port(parts::environment& in);

} // namespace troupe::monitor
