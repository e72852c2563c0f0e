#include "monitor/health/cluster_gauges.hpp"
#include "tests/storage/catalog/placement_events.hpp"

#include <map>
#include <string>

#include <doctest/doctest.h>

namespace troupe::monitor {

namespace {

using storage::test::node_of;
using by_label = std::map<std::string, double>;

struct gauges_fixture {
  [[nodiscard]] by_label values(const std::string& name) const {
    auto result = by_label{};
    for (const auto& family : registry.snapshot())
      if (family.name == name)
        for (const auto& x : family.samples)
          result[x.labels.empty() ? "" : x.labels.begin()->second]
            = std::get<double>(x.value);
    return result;
  }

  metrics_registry registry;
  cluster_gauges gauges{registry};
};

} // namespace

TEST_CASE_FIXTURE(
  gauges_fixture, "cluster_gauges: a replaced node is not counted as dead") {
  gauges.member(storage::test::joined(1));
  gauges.member(storage::test::died(2));
  CHECK(
    values("troupe_cluster_members")
    == by_label{{"alive", 1}, {"suspect", 0}, {"dead", 1}, {"left", 0}});
  auto successor = storage::test::joined(3);
  successor.about.node.name = node_name{"n2"};
  gauges.member(successor);
  CHECK(
    values("troupe_cluster_members")
    == by_label{{"alive", 2}, {"suspect", 0}, {"dead", 0}, {"left", 0}});
}

TEST_CASE_FIXTURE(gauges_fixture, "cluster_gauges: counts masters and replicas") {
  gauges.shards({});
  CHECK(values("troupe_storage_shards_without_master") == by_label{{"", 1}});
  const auto both = std::vector{node_of(1), node_of(2)};
  gauges.shards(
    {1,
     {},
     {{shard_id{0}, {epoch{1}, node_of(1), both}},
      {shard_id{1}, {epoch{1}, std::nullopt, both}},
      {shard_id{2}, {epoch{1}, std::nullopt, {node_of(2)}}}},
     {{node_of(1), {node_name{"n1"}, {}, {}, true}},
      {node_of(2), {node_name{"n2"}, {}, {}, false}}}});
  CHECK(values("troupe_storage_shards_without_master") == by_label{{"", 2}});
  CHECK(values("troupe_storage_replicas") == by_label{{"0", 2}, {"1", 2}, {"2", 1}});
  CHECK(
    values("troupe_storage_replicas_alive") == by_label{{"0", 1}, {"1", 1}, {"2", 0}});
}

TEST_CASE_FIXTURE(gauges_fixture, "cluster_gauges: only a master shows the lag") {
  auto status = storage::replica_status{};
  status.shard = shard_id{3};
  status.end = lsn{50};
  status.peers.resize(2);
  status.peers[0].durable = lsn{50};
  status.peers[1].durable = lsn{8};
  gauges.replicas({status});
  CHECK(values("troupe_storage_lag_records") == by_label{{"3", 42}});
  status.peers.clear();
  gauges.replicas({status});
  CHECK(values("troupe_storage_lag_records").empty());
}

} // namespace troupe::monitor
