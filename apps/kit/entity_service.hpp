/// Runs a service as entities (virtual actors): one object with durable state for each key.
#pragma once

#include "apps/kit/service_object.hpp"
#include "router/actors/entities/config.hpp"
#include "router/actors/entities/entity_memory.hpp"
#include "router/calls/service.hpp"

#include <functional>
#include <memory>

#include <troupe/service.hpp>

namespace troupe::apps {

/// Returns the definition from which a node runs such a service. Each of `methods` has an
/// `entity_key`. `make` creates one object. `place` has the node's name and the app's settings.
/// `memory` is that of the node's entities; without it, the service has its own.
/// @pre `methods` outlives the service.
[[nodiscard]] router::service_definition define_entities(
  const detail::method_table& methods, std::function<std::unique_ptr<service>()> make,
  service_place place, const router::entity_config& config = {},
  const std::shared_ptr<router::entity_memory>& memory = nullptr);

} // namespace troupe::apps
