/// Reads and builds stored Redis values of any type one element (item) at a time, for DUMP,
/// RESTORE, COPY, imports and exports.
#pragma once

#include "router/redis/rdb/value_item.hpp"
#include "router/redis/values/live_rows.hpp"

#include <cstdint>
#include <string_view>

namespace troupe::router::redis {

/// Where a walk through a value continues. It is valid as long as the value does not change.
struct walk_cursor {
  std::uint64_t index = 0; ///< The index of an element, or of a page of a hash.

  // A stream's consumer groups follow its entries. Both numbers count from 1: group 0 is the
  // stream's metadata, and consumer 0 is the group itself.
  std::uint64_t group = 0;
  std::uint64_t consumer = 0;
  bool is_in_pending = false; ///< Stopped within the consumer's pending entries.
  stream_id pending{};        ///< The next of these entries.

  friend bool operator==(const walk_cursor&, const walk_cursor&) = default;
};

struct walk_limits {
  std::uint64_t count_max = 0; ///< Roughly the most items per call.
  bool all_or_none = false;    ///< Pass nothing if the value has more than `count_max`.
};

/// Passes the value's items to `each`, and advances `at`. Stops after about `count_max`, or soon
/// after `each` has returned false. Returns whether it has reached the end of the value.
/// @param found the row of `key`, whose type is not `value_type::unknown`
bool walk_value(
  live_rows& rows, std::string_view key, const storage::row_ref& found, walk_cursor& at,
  const walk_limits& most, const item_sink& each);

/// Adds a *piece* (items encoded by `put_item`) to the value of `key`, creating it if needed.
/// Returns false, perhaps after a partial write, if the piece is malformed or does not fit the
/// value.
[[nodiscard]] bool
store_piece(live_rows& rows, std::string_view key, std::string_view piece);

} // namespace troupe::router::redis
