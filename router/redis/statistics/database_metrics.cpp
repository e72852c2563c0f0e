#include "router/redis/statistics/database_metrics.hpp"

#include "actors/base/containers.hpp"

namespace troupe::router::redis {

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
