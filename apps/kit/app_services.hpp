/// Turns a `troupe::app` (the user's program) into the RPC services of a real or simulated node.
#pragma once

#include "apps/node/service_environment.hpp"

#include <troupe/app.hpp>

namespace troupe::apps {

/// Returns the factory that a node calls to create the services of `x`.
[[nodiscard]] service_maker services_of(const troupe::app& x);

/// Lets tests get the services from an app's `main`: if set, `app::run` stores them and returns 0.
inline service_maker* wanted_services = nullptr;

} // namespace troupe::apps
