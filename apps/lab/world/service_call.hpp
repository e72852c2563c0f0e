/// Calls services through a simulated node, as a client outside of the cluster does.
#pragma once

#include "apps/lab/world/machine.hpp"
#include "router/calls/call_table.hpp"

#include <string>

#include <caf/actor_system.hpp>

namespace troupe::lab {

/// Whether the node can make calls.
[[nodiscard]] bool takes_calls(const machine& x);

/// Fails as `service_client` does, and with ec::link_lost when the node ends.
/// @param key See `external_call::key`.
/// @pre `takes_calls(through)`.
void call_service(
  caf::actor_system& system, const machine& through, const std::string& service,
  router::call_request what, const router::call_ended& done, std::string key = {});

} // namespace troupe::lab
