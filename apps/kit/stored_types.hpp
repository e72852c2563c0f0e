/// Learns which types a service stores, and has them checked (router/types/type_check.hpp).
#pragma once

#include "actors/parts/locator.hpp"
#include "router/calls/service.hpp"

#include <functional>

namespace troupe::apps {

/// Holds the service until the types are checked that its objects declare while the host
/// starts. `create_sample` may create one more object for that, and may be empty.
void check_stored_types(
  router::service_definition& service, const parts::locator& node,
  std::function<void()> create_sample = {});

} // namespace troupe::apps
