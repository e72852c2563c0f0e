#include "router/redis/statistics/keyspace_totals.hpp"

#include "actors/base/containers.hpp"

#include <array>

namespace troupe::router::redis {

namespace {

constexpr auto all_key_counts = std::array{
  &key_counts::hits, &key_counts::misses, &key_counts::expired, &key_counts::evicted};

void add_counts(key_counts& sum, const key_counts& x) {
  for (const auto count : all_key_counts)
    sum.*count += x.*count;
}

} // namespace

counts_by_database counts_in(const database_statistics& x) {
  auto result = counts_by_database{};
  for (auto id = std::uint32_t{0}; id < database_id_end; ++id)
    if (const auto counts = x.of(id); counts != key_counts{})
      result.emplace(id, counts);
  return result;
}

key_counts growth_of(const key_counts& before, const key_counts& now) {
  auto result = key_counts{};
  for (const auto count : all_key_counts)
    result.*count = now.*count > before.*count ? now.*count - before.*count : 0;
  return result;
}

void keyspace_totals::take(
  const std::string& node, std::uint64_t run, const counts_by_database& counts) {
  const auto lock = std::scoped_lock{mutex_};
  auto& known = nodes_[node];
  if (known.run != run)
    known = {run, {}};
  for (const auto& [id, now] : counts) {
    const auto growth = growth_of(known.counts[id], now);
    add_counts(known.counts[id], growth);
    add_counts(totals_[id], growth);
  }
}

key_counts keyspace_totals::total_of(std::uint32_t database) const {
  const auto lock = std::scoped_lock{mutex_};
  return find_or(totals_, database);
}

void keyspace_totals::reset(std::uint32_t database) {
  const auto lock = std::scoped_lock{mutex_};
  at_reset_[database] = find_or(totals_, database);
}

key_counts keyspace_totals::since_reset(std::uint32_t database) const {
  const auto lock = std::scoped_lock{mutex_};
  return growth_of(find_or(at_reset_, database), find_or(totals_, database));
}

} // namespace troupe::router::redis
