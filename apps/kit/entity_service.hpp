/// Runs the entities of a service: an object of the app's class for each key that is called.
#pragma once

#include "apps/kit/service_object.hpp"
#include "router/calls/service.hpp"
#include "router/entities/config.hpp"

#include <functional>
#include <memory>

#include <troupe/service.hpp>

namespace troupe::apps {

/// Like `define_service`, for methods with an `entity_key`.
/// @pre `methods` outlives the service.
[[nodiscard]] router::service_definition define_entities(
  const detail::method_table& methods, std::function<std::unique_ptr<service>()> make,
  service_place place, const router::entity_config& config = {});

} // namespace troupe::apps
