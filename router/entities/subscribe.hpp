/// Subscribes a service to the events that entities publish.
#pragma once

#include "actors/base/log.hpp"
#include "router/calls/service.hpp"

#include <cstdint>
#include <map>
#include <string>

namespace troupe::router {

struct event_subscriber {
  std::string service;            ///< The name without group and version.
  std::string served_as;          ///< The full name. May be empty if it equals `service`.
  std::uint32_t entity_field = 0; ///< 0: it is no entity.
  std::map<std::string, std::string> methods{}; ///< By the types of their events.
};

/// Enters the events that the service receives into the catalog, and tries again until this
/// has succeeded. The entries stay when the provider ends.
void subscribe(service_runtime& runtime, const event_subscriber& who, const logger& log);

} // namespace troupe::router
