/// Reads one value of an RDB file or DUMP payload, in any encoding up to Redis 8.8 and Valkey 9.1.
/// Source: Redis 7.4, rdb.c (rdbLoadObject).
#pragma once

#include "router/redis/rdb/format.hpp"
#include "router/redis/rdb/input.hpp"
#include "router/redis/rdb/value_item.hpp"

#include <string>

namespace troupe::router::redis {

/// Reads a value of `type`, and passes its items (elements, fields, ...) to `each`. They are
/// incomplete if `in` then has a failure, or a *refusal*: the value is intact, but troupe cannot
/// store it. If `each` returns false, the failure is ec::cancelled. An empty collection, which old
/// files may have, has no items.
void read_rdb_value(
  rdb_input& in, rdb_dialect dialect, rdb_code type, const item_sink& each);

/// Makes `in` fail. An unknown entry cannot be skipped, because RDB stores no sizes of entries.
void stop_at_unknown_code(rdb_input& in, rdb_code type);

/// Skips what a module has stored, and returns the name of the module.
std::string skip_module_data(rdb_input& in);

/// Calls `each(x)`, unless the value is damaged or refused. Refuses an item that is too large.
void pass_item(rdb_input& in, const value_item& x, const item_sink& each);

/// Like `read_rdb_value`, for a stream. `version` is that of its encoding, 1 to 5.
void read_rdb_stream(rdb_input& in, int version, const item_sink& each);

} // namespace troupe::router::redis
