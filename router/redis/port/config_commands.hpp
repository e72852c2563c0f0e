/// CONFIG GET and CONFIG SET. Features have the names that can be set.
#pragma once

#include "router/redis/port/port_job.hpp"

#include <memory>
#include <string>

namespace troupe::router::redis {

/// Returns the settings whose names match one of the patterns.
[[nodiscard]] std::string config_get_reply(
  request_arguments patterns, const client_state& client, const port_environment& in);

/// Checks all names, and then sets one after the other until one fails.
[[nodiscard]] std::unique_ptr<port_job> make_config_set_job(request_arguments pairs);

} // namespace troupe::router::redis
