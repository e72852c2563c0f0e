/// Turns what an app has passed to `serve` into a service of a node.
#pragma once

#include "apps/kit/service_node.hpp"
#include "apps/node/service_environment.hpp"

#include <vector>

#include <troupe/app.hpp>

namespace troupe::apps {

/// Returns why a node cannot provide these services, or none.
[[nodiscard]] error check_served(const std::vector<troupe::app::served>& all);

/// Prints why the app cannot run, and returns its exit code.
[[nodiscard]] int refuse_app(const error& why);

/// The service has its group and version. If it stores something, it becomes a provider when
/// its types are checked.
[[nodiscard]] router::service_definition define_served(
  const troupe::app::served& x, service_place place, const service_environment& node);

} // namespace troupe::apps
