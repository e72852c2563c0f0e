/// A hook that extends the admin rpc which lists services. It adds servers and clients that
/// troupe's own service registry does not know, such as those of Apache Dubbo.
#pragma once

#include "actors/parts/rpc.hpp"
#include "registry/admin.pb.h"

namespace troupe::registry {

/// The Dubbo registry publishes this hook in the node's service locator.
struct outside_rows {
  /// Gets the query and the reply so far, adds rows, and sends the reply by `answer`. May be null.
  void (*add)(
    const parts::rpc_context&, const v1::ServicesQuery&, v1::ServicesQuery::Reply,
    const parts::answer<v1::ServicesQuery>&)
    = nullptr;
};

} // namespace troupe::registry
