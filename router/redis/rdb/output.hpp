/// Appends the numbers and strings of the RDB format.
#pragma once

#include "router/redis/values/stream_id.hpp"

#include <cstdint>
#include <string>
#include <string_view>

namespace troupe::router::redis {

void put_rdb_length(std::string& out, std::uint64_t x);
void put_rdb_text(std::string& out, std::string_view x);

/// As two lengths.
void put_rdb_id(std::string& out, stream_id x);
/// As 16 bytes.
void put_raw_id(std::string& out, stream_id x);

} // namespace troupe::router::redis
