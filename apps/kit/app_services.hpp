/// Turns a `troupe::app` into the services that a real or simulated node starts.
#pragma once

#include "apps/node/service_environment.hpp"

#include <troupe/app.hpp>

namespace troupe::apps {

/// Creates the services that `x` serves.
[[nodiscard]] service_maker services_of(const troupe::app& x);

/// If not null, `app::run` puts the services of the app here and returns 0.
inline service_maker* wanted_services = nullptr;

} // namespace troupe::apps
