/// Connects an object of an app's service with the actor that it lives in.
#pragma once

#include "apps/kit/service_node.hpp"
#include "router/calls/service.hpp"

#include <functional>
#include <memory>
#include <string>

#include <troupe/service.hpp>

namespace troupe::apps {

/// Returns the definition of a service whose methods are those of an object that `make`
/// creates.
/// @pre `methods` outlives the service.
[[nodiscard]] router::service_definition define_service(
  const detail::method_table& methods, std::function<std::unique_ptr<service>()> make,
  service_place place);

/// The request on whose behalf code of an app runs.
struct call_origin {
  router::trace_id trace;
  time_point deadline = time_point::max();
  attachments attached;
};

/// Owns an object, and runs code in it.
using object_entrance
  = std::function<void(const call_origin&, const std::function<void(service&)>&)>;

/// Creates an object that lives in the actor of `runtime`, and answers no calls.
[[nodiscard]] object_entrance create_object(
  router::service_runtime& runtime, const std::string& name, const service_place& place,
  const std::function<std::unique_ptr<service>()>& make);

/// Creates an object of an app's class, which lives in `host`.
[[nodiscard]] std::unique_ptr<service>
create_service(detail::host& host, const std::function<std::unique_ptr<service>()>& make);

/// Converts the error of a call for the code of an app.
[[nodiscard]] failure to_failure(const error& x);
[[nodiscard]] error to_error(const failure& x);

} // namespace troupe::apps
