/// Tells the rows of tables from the other rows of apps (docs/internals/formats/store.md).
#pragma once

namespace troupe::router {

/// The first byte of their keys in `space::app`.
inline constexpr auto table_key_mark = 't';

} // namespace troupe::router
