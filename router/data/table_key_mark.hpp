/// The key prefix that tells rows of tables (services' key-value maps) from other application rows.
#pragma once

namespace troupe::router {

/// The first byte of a table row's key in the keyspace `app` (docs/internals/formats/store.md).
inline constexpr auto table_key_mark = 't';

} // namespace troupe::router
