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

  // Behind the entries of a stream. Groups and consumers count from 1: 0 is the history, or the
  // group itself.
  std::uint64_t group = 0;
  std::uint64_t consumer = 0;
  bool is_in_pending = false;
  stream_id pending{};

  friend bool operator==(const walk_cursor&, const walk_cursor&) = default;
};

struct walk_limits {
  std::uint64_t count_max = 0;
  /// Whether to stop before the first item if there are more elements than that.
  bool all_or_none = false;
};

/// Passes items to `each`, from `at` on. Stops after about `count_max`, or soon after `each` has
/// returned false. Returns whether that was the end of the value.
/// @param found the row of `key`, whose type is not `value_type::unknown`
bool walk_value(
  live_rows& rows, std::string_view key, const storage::row_ref& found, walk_cursor& at,
  const walk_limits& most, const item_sink& each);

/// Adds the items of a piece to the value of `key`, which is created if it does not exist.
/// Returns false if the piece is malformed, or does not continue that value: the rows may then
/// have a part of it.
[[nodiscard]] bool
store_piece(live_rows& rows, std::string_view key, std::string_view piece);

} // namespace troupe::router::redis
