/// Subscribes services to events.
#pragma once

#include "router/calls/service.hpp"

#include <string>

#include <troupe/service.hpp>

namespace troupe::apps {

/// Enters the events that the service receives into the catalog, and tries again until this
/// has succeeded. The entries stay when the provider ends.
/// @param served_as See `service_place`.
/// @pre `service` lives as long as the actor behind `runtime`.
void subscribe(
  router::service_runtime& runtime, const detail::method_table& methods,
  const std::string& served_as, detail::host& service);

} // namespace troupe::apps
