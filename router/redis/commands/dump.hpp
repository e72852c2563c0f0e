/// Values as DUMP returns them and RESTORE takes them: in the format of Redis.
///
/// So values can be copied from a Redis 7 to troupe, and back. Both accept what `dump`
/// returns. Redis itself packs values more tightly, which `read_dump` understands as well.
/// Source: Redis 7.0, rdb.c, cluster.c (verifyDumpPayload), listpack.c, lzf_d.c, crc64.c.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

namespace troupe::router {

using fields_and_values = std::vector<std::pair<std::string, std::string>>;

/// A string or a hash.
using dumped_value = std::variant<std::string, fields_and_values>;

[[nodiscard]] std::string dump(const dumped_value& x);

/// Whether the checksum is right.
[[nodiscard]] bool is_dump(std::string_view bytes);

/// Returns none if it is another type of value, or malformed, or if its compressed parts
/// would take more than `unpacked_max` bytes.
/// @pre `is_dump(bytes)`.
[[nodiscard]] std::optional<dumped_value>
read_dump(std::string_view bytes, std::size_t unpacked_max);

} // namespace troupe::router
