/// Lets a higher folder list providers and consumers that have no entries in the registry.
#pragma once

#include "actors/parts/rpc.hpp"
#include "registry/admin.pb.h"

namespace troupe::registry {

/// The registry of Dubbo publishes it in the locator.
struct outside_rows {
  /// Adds its rows to the reply, and answers with it. May be null.
  void (*add)(
    const parts::rpc_context&, const v1::ServicesQuery&, v1::ServicesQuery::Reply,
    const parts::answer<v1::ServicesQuery>&)
    = nullptr;
};

} // namespace troupe::registry
