#include "router/redis/values/leases.hpp"

#include "storage/model/key_slot.hpp"

namespace troupe::router::redis {

namespace {

void raise_lease_hint(std::atomic<std::uint64_t>& x, std::uint64_t to) {
  auto known = x.load(std::memory_order_relaxed);
  while (known < to && !x.compare_exchange_weak(known, to, std::memory_order_relaxed)) {
  }
}

} // namespace

std::string lease_row_key(std::uint32_t database, std::string_view key) {
  return ("l" + std::to_string(database) + "/").append(key);
}

void lease_hints::saw(
  std::uint32_t database, std::string_view key, std::uint64_t until_ms) {
  raise_lease_hint(
    until_ms_.at((storage::crc16(key) + database) % until_ms_.size()), until_ms);
  raise_lease_hint(latest_ms_, until_ms);
}

bool lease_hints::may_have(
  std::uint32_t database, std::string_view key, std::uint64_t wall_ms) const {
  const auto& until_ms
    = until_ms_.at((storage::crc16(key) + database) % until_ms_.size());
  return until_ms.load(std::memory_order_relaxed) > wall_ms;
}

} // namespace troupe::router::redis
