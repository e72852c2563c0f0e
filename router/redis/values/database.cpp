#include "router/redis/values/database.hpp"

#include <array>
#include <cstddef>

namespace troupe::router::redis {

namespace {

constexpr auto eviction_policy_names = std::to_array<std::string_view>(
  {"noeviction", "allkeys-lru", "volatile-lru", "allkeys-lfu", "volatile-lfu",
   "allkeys-random", "volatile-random", "volatile-ttl"});

/// The slots are divided into 16 bands. A set has the same place in each of them.
constexpr auto slots_per_band = std::uint32_t{1'024};

/// The numbers with their four bits reversed. It is its own inverse.
constexpr auto band_order = std::array<std::uint32_t, databases_per_set>{
  0, 8, 4, 12, 2, 10, 6, 14, 1, 9, 5, 13, 3, 11, 7, 15};

} // namespace

std::string_view to_string(eviction_policy x) {
  return eviction_policy_names.at(static_cast<std::size_t>(x));
}

std::optional<eviction_policy> parse_eviction_policy(std::string_view name) {
  for (auto i = std::size_t{0}; i < eviction_policy_names.size(); ++i)
    if (eviction_policy_names[i] == name)
      return static_cast<eviction_policy>(i);
  return std::nullopt;
}

slot slot_of_database(std::uint32_t id) {
  const auto set = id / databases_per_set;
  const auto band = band_order[(id + set) % databases_per_set];
  return slot{static_cast<std::uint16_t>(band * slots_per_band + set)};
}

std::uint32_t database_in(slot in) {
  const auto set = in.value() % slots_per_band;
  if (set >= database_sets_max)
    return 0;
  const auto turn = band_order.at(in.value() / slots_per_band);
  return set * databases_per_set + (turn + database_sets_max - set) % databases_per_set;
}

} // namespace troupe::router::redis
