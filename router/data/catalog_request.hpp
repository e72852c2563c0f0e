/// Converts commands of the catalog, the cluster's replicated settings, to requests for its shard.
/// Actors and rpc handlers use `catalog_access`, which also sends them.
#pragma once

#include "router/data/entry_kinds.hpp"
#include "router/data/messages.hpp"
#include "storage/catalog/catalog.hpp"

namespace troupe::router {

/// Builds a read request with the timeout `time_left`. @pre `x` only reads.
[[nodiscard]] data_read_request
read_catalog(const storage::catalog_command& x, duration time_left);

/// Builds a write request. @pre `x` is a put or delete whose key begins with the prefix `kind`.
[[nodiscard]] data_write_request
write_catalog(declared_entry kind, const storage::catalog_command& x, duration time_left);

/// Decodes the catalog's reply. A refusal fails with ec::invalid_argument, and a version conflict
/// with ec::wrong_state. A missing entry is no error.
[[nodiscard]] expected<storage::catalog_reply>
catalog_reply_of(const expected<data_reply>& x);

} // namespace troupe::router
