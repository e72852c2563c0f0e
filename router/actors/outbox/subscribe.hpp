/// Durably subscribes a service to the events that entities (persistent actors) publish.
#pragma once

#include "actors/base/log.hpp"
#include "router/calls/service.hpp"

#include <cstdint>
#include <map>
#include <string>

namespace troupe::router {

struct event_subscriber {
  std::string service;            ///< The bare name, without "group/" and ":version".
  std::string served_as;          ///< The full name. May be empty if it equals `service`.
  std::uint32_t entity_field = 0; ///< Protobuf field number of the entity key. 0: none.
  std::map<std::string, std::string> methods{}; ///< Event type -> receiving method.
};

/// Writes the subscriptions to the catalog (the cluster's replicated metadata) in the background,
/// retrying until that succeeds. The entries stay after this node stops offering the service.
void subscribe(service_runtime& runtime, const event_subscriber& who, const logger& log);

} // namespace troupe::router
