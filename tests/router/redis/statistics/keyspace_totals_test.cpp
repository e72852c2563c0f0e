#include "router/redis/statistics/keyspace_totals.hpp"

#include <doctest/doctest.h>

using namespace troupe;
using namespace troupe::router;
using namespace troupe::router::redis;

TEST_CASE("keyspace_totals: adds up the nodes, and counts nothing twice") {
  auto totals = keyspace_totals{};
  totals.take("n1", 7, {{3, {.hits = 5, .misses = 1}}});
  totals.take("n2", 8, {{3, {.hits = 2}}, {4, {.evicted = 9}}});
  totals.take("n1", 7, {{3, {.hits = 6, .misses = 1}}});
  totals.take("n1", 7, {{3, {.hits = 5, .misses = 1}}});
  totals.take("n1", 7, {{3, {.hits = 6, .misses = 1}}});
  CHECK(totals.total_of(3) == key_counts{.hits = 8, .misses = 1});
  CHECK(totals.total_of(4) == key_counts{.evicted = 9});
  CHECK(totals.total_of(5) == key_counts{});
}

TEST_CASE("keyspace_totals: keeps the counts of a node that has restarted") {
  auto totals = keyspace_totals{};
  totals.take("n1", 7, {{0, {.hits = 100}}});
  totals.take("n1", 8, {{0, {.hits = 3}}});
  CHECK(totals.total_of(0).hits == 103);
}

TEST_CASE("keyspace_totals: a reset concerns one database, and not the totals") {
  auto totals = keyspace_totals{};
  totals.take("n1", 7, {{1, {.hits = 4}}, {2, {.hits = 4}}});
  totals.reset(1);
  totals.take("n1", 7, {{1, {.hits = 5}}, {2, {.hits = 5}}});
  CHECK(totals.since_reset(1).hits == 1);
  CHECK(totals.since_reset(2).hits == 5);
  CHECK(totals.total_of(1).hits == 5);
}

TEST_CASE(
  "database_metrics: only used databases have metrics, which follow their numbers") {
  auto registry = metrics_registry{};
  auto metrics = database_metrics{registry};
  const auto list = database_list{};
  const auto samples_of = [&](std::string_view name) {
    for (const auto& x : registry.snapshot())
      if (x.name == name)
        return x.samples;
    return std::vector<metric_sample>{};
  };
  metrics.show_counts(list, {{2, {.hits = 4}}, {databases_per_set, {.hits = 1}}});
  metrics.show_counts(list, {{2, {.hits = 6}}});
  const auto hits = samples_of("troupe_router_redis_hits_total");
  REQUIRE(hits.size() == 1);
  CHECK(hits[0].labels == metric_labels{{"set", ""}, {"database", "2"}});
  CHECK(std::get<std::uint64_t>(hits[0].value) == 6);

  metrics.show_sizes(list, "", {{2, {.keys = 3}}});
  CHECK(
    std::get<double>(samples_of("troupe_router_redis_database_keys").at(0).value) == 3);
  metrics.show_sizes(list, "", {});
  const auto keys = samples_of("troupe_router_redis_database_keys");
  REQUIRE(keys.size() == 1);
  CHECK(std::get<double>(keys[0].value) == 0);
}
