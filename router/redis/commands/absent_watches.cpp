#include "router/redis/commands/absent_watches.hpp"

#include "actors/base/sip_hash.hpp"

namespace troupe::router::redis {

namespace {

constexpr auto watch_cell_count = std::size_t{1} << 16;
constexpr auto watch_count_bits = std::uint64_t{0xffff'ffff};

/// Returns the upper half of `hash`, as a positive number that is never 0.
std::uint64_t watch_mark_of(std::uint64_t hash) { return ((hash >> 33) | 1U) << 32; }

std::uint64_t next_watch_cell(std::uint64_t cell, std::uint64_t mark) {
  return mark | ((cell + 1) & watch_count_bits);
}

} // namespace

absent_watches::absent_watches(std::uint64_t seed)
    : seed_{seed}, node_mark_{watch_mark_of(sip_hash({seed, 0}, "watches"))} {}

absent_watches::place absent_watches::place_of(std::string_view key) const {
  const auto hash = sip_hash({seed_, 1}, key);
  return {hash % watch_cell_count, watch_mark_of(hash)};
}

std::int64_t absent_watches::version_of(std::uint64_t cell) const {
  return -static_cast<std::int64_t>(node_mark_ | (cell & watch_count_bits));
}

std::int64_t absent_watches::begin(std::string_view key) {
  std::call_once(made_, [this] {
    cells_ = std::vector<std::atomic<std::uint64_t>>(watch_cell_count);
    is_used_.store(true, std::memory_order_release);
  });
  const auto [index, mark] = place_of(key);
  auto cell = cells_[index].load();
  while ((cell & ~watch_count_bits) != mark)
    if (const auto next = next_watch_cell(cell, mark);
        cells_[index].compare_exchange_weak(cell, next))
      cell = next;
  return version_of(cell);
}

void absent_watches::deleted(std::string_view key) {
  if (!is_used())
    return;
  const auto [index, mark] = place_of(key);
  auto cell = cells_[index].load();
  // If this fails, another thread has changed the cell, which ends the same watches.
  if ((cell & ~watch_count_bits) == mark)
    cells_[index].compare_exchange_strong(cell, next_watch_cell(cell, 0));
}

bool absent_watches::was_deleted(std::string_view key, std::int64_t since) const {
  const auto is_own = since <= version_of(0) && since >= version_of(watch_count_bits);
  return is_own && is_used() && version_of(cells_[place_of(key).index].load()) != since;
}

} // namespace troupe::router::redis
