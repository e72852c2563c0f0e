#include "router/redis/commands/string_bytes.hpp"

#include "router/redis/values/row_types.hpp"

#include <algorithm>

namespace troupe::router {

std::string& revise_string(
  live_rows& rows, std::string_view key, const std::optional<storage::row_ref>& found,
  std::size_t size_min) {
  const auto old = found.value_or(storage::row_ref{string_row, 0, 0, {}});
  const auto size = std::max(old.bytes.size(), size_min);
  // A copy that grows afterwards would be copied again, into twice as much memory.
  auto& result = rows.revise(key, {string_row, 0, old.expire_at_ms, {}}).bytes;
  if (result.empty()) {
    result.reserve(size);
    result.append(old.bytes);
  }
  result.resize(size);
  return result;
}

} // namespace troupe::router
