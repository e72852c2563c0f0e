/// Tells parts below the monitor where the node's HTTP port listens. It is in the locator.
#pragma once

#include "actors/base/address.hpp"

namespace troupe::router {

struct node_http_port {
  actors::address where;
};

} // namespace troupe::router
