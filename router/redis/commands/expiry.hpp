/// The time to live of Redis keys: parses it in requests, and sets it in stored rows. `rows` is a
/// command's view of the data and the time; `found` is the row of `key`; `at` is in ms since 1970.
/// Source: Redis 7.0, t_string.c and expire.c.
#pragma once

#include "router/redis/commands/data_command.hpp"
#include "router/redis/values/live_rows.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::router::redis {

enum class time_unit : std::uint8_t { seconds, milliseconds };
inline constexpr auto in_seconds = time_unit::seconds;
inline constexpr auto in_milliseconds = time_unit::milliseconds;

/// Reads `text` as the expiry of `out`. Returns Redis's error, or "" if there is none.
/// Unless it `may_be_past`, a time of 0 or less is an error. Sets `number` and
/// `data_flag::expires`; for a relative time, the caller must add `data_flag::from_now`.
[[nodiscard]] std::string
read_expiry(std::string_view text, time_unit in, bool may_be_past, data_command& out);

/// Redis's error for a time out of range.
[[nodiscard]] std::string bad_expiry(const data_command& x);

/// The expiry that `x` sets, in milliseconds since 1970; it may be in the past. None when
/// it is out of range.
/// @pre `x` has `data_flag::expires`.
[[nodiscard]] std::optional<std::int64_t>
expiry_of(const data_command& x, const live_rows& rows);

[[nodiscard]] bool is_past(const live_rows& rows, std::int64_t at);

/// Sets the expiry to `at`, or deletes the row if that is past. Emits the keyspace notification.
void change_expiry(
  live_rows& rows, std::string_view key, const storage::row_ref& found, std::int64_t at);

/// Makes the key persistent, and emits the keyspace notification.
void remove_expiry(live_rows& rows, std::string_view key, const storage::row_ref& found);

/// Stores `value` with the expiry `at`, or deletes the key if that time is past.
void put_until(
  live_rows& rows, std::string_view key, storage::row value, std::int64_t at);

} // namespace troupe::router::redis
