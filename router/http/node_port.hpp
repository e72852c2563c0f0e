/// The address of the node's HTTP port. Modules below the monitor find it in the service locator.
#pragma once

#include "actors/base/address.hpp"

namespace troupe::router {

struct node_http_port {
  actors::address where;
};

} // namespace troupe::router
