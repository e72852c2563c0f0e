/// The address of the node's HTTP port, for modules that cannot depend on `monitor/`, which opens
/// the port. They look this type up in the node's service locator.
#pragma once

#include "actors/base/address.hpp"

namespace troupe::router {

struct node_http_port {
  actors::address where;
};

} // namespace troupe::router
