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

// -- metrics

namespace {

metric_labels labels_of_database(const std::string& set, std::uint32_t number) {
  return {{"set", set}, {"database", std::to_string(number)}};
}

} // namespace

void database_metrics::show_counts(
  const database_list& list, const counts_by_database& own) {
  const auto lock = std::scoped_lock{mutex_};
  for (const auto& [id, now] : own) {
    const auto set = id / databases_per_set;
    if (
      set >= list.sets().size()
      || shown_[id] == now) // The name of a new set comes later.
      continue;
    const auto growth = growth_of(shown_[id], now);
    shown_[id] = now;
    const auto labels = labels_of_database(list.sets()[set], id % databases_per_set);
    const auto add = [&](std::uint64_t count, const char* name, const char* help) {
      registry_.make_counter(name, help, labels).add(count);
    };
    add(
      growth.hits, "troupe_router_redis_hits_total",
      "Keys that reads have found on this node.");
    add(
      growth.misses, "troupe_router_redis_misses_total",
      "Keys that reads have not found on this node.");
    add(
      growth.expired, "troupe_router_redis_expired_keys_total",
      "Expired keys that this node has deleted.");
    add(
      growth.evicted, "troupe_router_redis_evicted_keys_total",
      "Keys that this node has deleted to keep a budget.");
  }
}

void database_metrics::show_sizes(
  const database_list& list, const std::string& set, const database_sizes& sizes) {
  const auto lock = std::scoped_lock{mutex_};
  for (auto number = std::uint32_t{0}; number < databases_per_set; ++number) {
    const auto place = list.find(set, number);
    if (!place || !place->home)
      continue;
    const auto size = find_or(sizes, number);
    if (size.keys > 0 || place->terms.bytes_max > 0)
      sized_.insert(place->terms.id);
    if (!sized_.contains(place->terms.id))
      continue;
    const auto labels = labels_of_database(set, number);
    const auto show = [&](std::uint64_t value, const char* name, const char* help) {
      registry_.make_gauge(name, help, labels).set(static_cast<double>(value));
    };
    show(
      size.keys, "troupe_router_redis_database_keys",
      "Keys of a database that lives in one slot.");
    show(
      size.bytes, "troupe_router_redis_database_bytes",
      "What counts against the budget of a database.");
    show(
      place->terms.bytes_max, "troupe_router_redis_database_max_bytes",
      "The budget of a database; 0 is none.");
  }
}

} // namespace troupe::router::redis
