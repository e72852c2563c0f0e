#include "router/redis/rdb/format.hpp"

#include "actors/base/bytes.hpp"

#include <isa-l/crc64.h>

namespace troupe::router::redis {

void put_rdb_length(std::string& out, std::uint64_t x) {
  if (x < 0x40) {
    out += static_cast<char>(x);
  } else if (x < 0x4000) {
    append_big_endian(out, 0x4000 | x, 2);
  } else {
    const auto is_short = x >> 32 == 0;
    out += is_short ? '\x80' : '\x81';
    append_big_endian(out, x, is_short ? 4 : 8);
  }
}

void put_rdb_text(std::string& out, std::string_view x) {
  put_rdb_length(out, x.size());
  out += x;
}

void put_rdb_id(std::string& out, stream_id x) {
  put_rdb_length(out, x.ms);
  put_rdb_length(out, x.sequence);
}

void put_raw_id(std::string& out, stream_id x) {
  append_big_endian(out, x.ms, 8);
  append_big_endian(out, x.sequence, 8);
}

std::uint64_t rdb_checksum(std::string_view bytes, std::uint64_t seed) {
  if (bytes.empty())
    return seed;
  // ISA-L inverts the state at both ends, and Redis does not.
  return ~crc64_jones_refl(
    ~seed, reinterpret_cast<const unsigned char*>(bytes.data()), bytes.size());
}

} // namespace troupe::router::redis
