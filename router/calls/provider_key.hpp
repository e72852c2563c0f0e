/// Identifies an instance of a service.
#pragma once

#include "actors/base/ids.hpp"

#include <compare>
#include <string>

namespace troupe::router {

/// A named actor on one incarnation of a node.
struct provider_key {
  node_id node;
  troupe::incarnation incarnation;
  std::string actor;

  friend auto operator<=>(const provider_key&, const provider_key&) = default;
};

} // namespace troupe::router
