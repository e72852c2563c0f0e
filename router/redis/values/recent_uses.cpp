#include "router/redis/values/recent_uses.hpp"

#include "actors/base/sip_hash.hpp"

#include <algorithm>

namespace troupe::router::redis {

namespace {

// A cell has 16 bits of the mark, 8 of the count, and the lower 40 of the version.
constexpr auto use_count_shift = 40U;
constexpr auto use_version_mask = (std::uint64_t{1} << use_count_shift) - 1;
constexpr auto use_count_max = std::uint64_t{255};
constexpr auto use_mark_mask = ~std::uint64_t{0} << 48;

std::uint64_t use_count_in(std::uint64_t cell) {
  return cell >> use_count_shift & use_count_max;
}

} // namespace

recent_uses::table& recent_uses::all() {
  std::call_once(made_, [this] { table_ = std::make_unique<table>(); });
  return *table_;
}

recent_uses::place recent_uses::place_of(std::uint32_t database, std::string_view key) {
  const auto hash = sip_hash_1_3({database, 0}, key);
  return {&all().cells[hash % cell_count], hash & use_mark_mask};
}

std::uint64_t recent_uses::place::read() const {
  const auto content = cell->load(std::memory_order_relaxed);
  return (content & use_mark_mask) == mark ? content : mark;
}

void recent_uses::version_is(std::uint32_t database, std::uint64_t version) {
  all().versions.at(database).store(version, std::memory_order_relaxed);
}

void recent_uses::add(std::uint32_t database, std::string_view key) {
  const auto at = place_of(database, key);
  const auto count = std::min(use_count_in(at.read()) + 1, use_count_max);
  const auto version = all().versions.at(database).load(std::memory_order_relaxed);
  at.cell->store(
    at.mark | count << use_count_shift | (version & use_version_mask),
    std::memory_order_relaxed);
}

key_use recent_uses::of(std::uint32_t database, std::string_view key) {
  const auto content = place_of(database, key).read();
  if ((content & ~use_mark_mask) == 0)
    return {};
  const auto now = all().versions.at(database).load(std::memory_order_relaxed);
  const auto since = (now - content) & use_version_mask;
  return {now - std::min(now, since), static_cast<std::uint8_t>(use_count_in(content))};
}

void recent_uses::age(std::uint32_t database, std::string_view key) {
  const auto at = place_of(database, key);
  const auto content = at.read();
  if (const auto less = (use_count_in(content) + 7) / 8; less > 0)
    at.cell->store(content - (less << use_count_shift), std::memory_order_relaxed);
}

} // namespace troupe::router::redis
