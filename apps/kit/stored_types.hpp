/// Detects incompatible changes to a service's stored Protobuf types (router/actors/types/type_check.hpp).
#pragma once

#include "actors/parts/locator.hpp"
#include "router/calls/service.hpp"

#include <functional>

namespace troupe::apps {

/// Makes `service` wait at its start until the stored types that its constructors declare are
/// checked. `node` looks up the node's checker. The optional `create_sample` creates an extra
/// object, only to declare its types.
void check_stored_types(
  router::service_definition& service, const parts::locator& node,
  std::function<void()> create_sample = {});

} // namespace troupe::apps
