/// Changes a part of a string.
#pragma once

#include "router/redis/values/live_rows.hpp"

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::router::redis {

inline constexpr auto string_too_long
  = "ERR string exceeds maximum allowed size (resp.bulk_max)";

/// Returns the bytes of a string, to be changed in place, filled up with zeros to `size_min`.
/// Further changes in the same evaluation rarely copy them again. `found` is invalid afterwards.
/// @param found what `rows.find(key)` has returned: a string, or none
[[nodiscard]] std::string& revise_string(
  live_rows& rows, std::string_view key, const std::optional<storage::row_ref>& found,
  std::size_t size_min);

} // namespace troupe::router::redis
