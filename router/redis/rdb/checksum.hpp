/// The checksum of RDB files and DUMP payloads.
#pragma once

#include <cstdint>
#include <string_view>

namespace troupe::router::redis {

/// CRC-64 with the polynomial of Jones, reflected. To checksum data in pieces, pass the result
/// of the previous piece as `seed`.
[[nodiscard]] std::uint64_t rdb_checksum(std::string_view bytes, std::uint64_t seed = 0);

} // namespace troupe::router::redis
