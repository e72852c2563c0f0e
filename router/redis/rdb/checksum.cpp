#include "router/redis/rdb/checksum.hpp"

#include <isa-l/crc64.h>

namespace troupe::router::redis {

std::uint64_t rdb_checksum(std::string_view bytes, std::uint64_t seed) {
  if (bytes.empty())
    return seed;
  // ISA-L inverts the state at both ends, and Redis does not.
  return ~crc64_jones_refl(
    ~seed, reinterpret_cast<const unsigned char*>(bytes.data()), bytes.size());
}

} // namespace troupe::router::redis
