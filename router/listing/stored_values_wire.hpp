/// Reads the states and rows of entities, and the rows of tables, as JSON.
///
/// It reads the shards and the types in the catalog, so no provider needs to run. That also
/// bypasses the rules of the services. Therefore the question is for operators only.
#pragma once

#include "actors/parts/rpc.hpp"
#include "router/listing/listing.pb.h"

namespace troupe::router {

/// Needs the right `read` for the name of the service, or for `table:NAME`.
void read_stored(
  const parts::rpc_context& in, const v1::StoredQuery& x,
  const parts::answer<v1::StoredQuery>& to);

} // namespace troupe::router
