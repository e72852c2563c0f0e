#include "router/redis/rdb/output.hpp"

namespace troupe::router::redis {

void put_rdb_big_endian(std::string& out, std::uint64_t x, unsigned size) {
  for (auto i = size; i-- > 0;)
    out += static_cast<char>(x >> 8 * i);
}

void put_rdb_length(std::string& out, std::uint64_t x) {
  if (x < 0x40) {
    out += static_cast<char>(x);
  } else if (x < 0x4000) {
    put_rdb_big_endian(out, 0x4000 | x, 2);
  } else {
    const auto is_short = x >> 32 == 0;
    out += is_short ? '\x80' : '\x81';
    put_rdb_big_endian(out, x, is_short ? 4 : 8);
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
  put_rdb_big_endian(out, x.ms, 8);
  put_rdb_big_endian(out, x.sequence, 8);
}

} // namespace troupe::router::redis
