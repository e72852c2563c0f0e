/// A hook that adds providers and consumers from outside the registry to the list of services.
#pragma once

#include "actors/parts/rpc.hpp"
#include "registry/admin.pb.h"

namespace troupe::registry {

/// The Dubbo registry publishes this hook in the node's service locator.
struct outside_rows {
  /// Adds its rows to the reply, and answers with it. May be null.
  void (*add)(
    const parts::rpc_context&, const v1::ServicesQuery&, v1::ServicesQuery::Reply,
    const parts::answer<v1::ServicesQuery>&)
    = nullptr;
};

} // namespace troupe::registry
