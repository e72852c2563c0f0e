/// The id of a Redis stream entry, "ms-sequence", and its encoding as a storage key.
#pragma once

#include "router/redis/values/packed_bytes.hpp"

#include <compare>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::router::redis {

struct stream_id {
  std::uint64_t ms = 0;
  std::uint64_t sequence = 0;

  friend auto operator<=>(const stream_id&, const stream_id&) = default;
};

inline constexpr auto stream_id_max = stream_id{
  std::numeric_limits<std::uint64_t>::max(), std::numeric_limits<std::uint64_t>::max()};

/// Returns the next higher id; none for `stream_id_max`.
[[nodiscard]] constexpr std::optional<stream_id> id_after(stream_id x) {
  if (x == stream_id_max)
    return std::nullopt;
  return x.sequence == stream_id_max.sequence ? stream_id{x.ms + 1, 0}
                                              : stream_id{x.ms, x.sequence + 1};
}

/// Returns the next lower id; none for 0-0.
[[nodiscard]] constexpr std::optional<stream_id> id_before(stream_id x) {
  if (x == stream_id{})
    return std::nullopt;
  return x.sequence == 0 ? stream_id{x.ms - 1, stream_id_max.sequence}
                         : stream_id{x.ms, x.sequence - 1};
}

[[nodiscard]] inline std::string to_string(stream_id x) {
  return std::to_string(x.ms) + '-' + std::to_string(x.sequence);
}

inline constexpr auto stream_id_bytes = std::size_t{16};

/// Encodes an id as `stream_id_bytes` bytes that sort in the order of the ids.
[[nodiscard]] inline std::string key_of_id(stream_id x) {
  auto result = std::string{};
  put_ordered(result, x.ms);
  put_ordered(result, x.sequence);
  return result;
}

/// Decodes the id that `key_of_id` wrote at the start of `key`.
[[nodiscard]] inline stream_id id_from_key(std::string_view key) {
  auto in = packed_reader{key};
  const auto ms = in.ordered();
  return {ms, in.ordered()};
}

} // namespace troupe::router::redis
