#include "router/redis/commands/string_bytes.hpp"

#include "router/redis/values/row_types.hpp"

#include <algorithm>
#include <utility>

namespace troupe::router::redis {

std::string& revise_string(
  live_rows& rows, std::string_view key, const std::optional<storage::row_ref>& found,
  std::size_t size_min) {
  const auto old = found.value_or(storage::row_ref{string_row, 0, 0, {}});
  const auto size = std::max(old.bytes.size(), size_min);
  // `put` counts the new size against the limits of the evaluation, and `revise` only the old one.
  if (size > 2 * old.bytes.size()) {
    auto grown = storage::row{string_row, 0, old.expire_at_ms, std::string(size, '\0')};
    old.bytes.copy(grown.bytes.data(), old.bytes.size());
    rows.put(key, std::move(grown));
  }
  auto& result = rows.revise(key, old).bytes;
  result.resize(size);
  return result;
}

} // namespace troupe::router::redis
