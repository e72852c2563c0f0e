#include "monitor/alerts/alert_rules.hpp"
#include "monitor/alerts/shard_info.hpp"

#include <string>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::monitor {

namespace {

/// The first replica is on n1, and is the master if there is one.
shard_info shard_with(bool has_master, const std::vector<replica_loss>& losses) {
  auto result = shard_info{1, has_master, {}};
  for (const auto loss : losses) {
    auto& x = result.replicas.emplace_back();
    x.node = "n" + std::to_string(result.replicas.size());
    x.loss = loss;
    x.is_missing = loss != replica_loss::none;
  }
  result.replicas[0].is_master = has_master;
  return result;
}

bool mentions(const std::string& text, const std::string& part) {
  return text.find(part) != std::string::npos;
}

} // namespace

TEST_CASE("shard_facts: the remedy depends on why the majority is gone") {
  using enum replica_loss;
  const auto remedy = [](const std::vector<replica_loss>& x) {
    return remedy_for({shard_with(false, x)});
  };
  CHECK(mentions(remedy({none, none, node_down}), "an election takes"));
  const auto down = remedy({none, node_down, node_silent});
  CHECK(mentions(down, "start n2, n3 again"));
  CHECK(mentions(down, "troupe backup --data-dir"));
  CHECK(mentions(remedy({none, disk_lost, node_down}), "start n3 again"));
  const auto lost = remedy({none, disk_lost, disk_lost});
  CHECK(mentions(lost, "the data of n2, n3 is gone"));
  CHECK(mentions(lost, "docs/operate/cluster.md#the-last-resort"));
  CHECK_FALSE(mentions(lost, "start"));
  const auto broken = remedy({damaged});
  CHECK(mentions(broken, "the files on n1 are damaged"));
  CHECK_FALSE(mentions(broken, "election"));
}

TEST_CASE("shard_facts: each missing replica of a working shard is named") {
  using enum replica_loss;
  CHECK(missing_replicas({shard_with(true, {none, none, node_silent})}).empty());
  const auto all
    = missing_replicas({shard_with(true, {none, node_down, damaged, disk_lost})});
  REQUIRE(all.size() == 3);
  CHECK(all[0].starts_with("n2 is down"));
  CHECK(mentions(all[1], "on n3 are damaged"));
  CHECK(all[2].starts_with("n4 has lost its disk"));
}

TEST_CASE(
  "replica_progress: a replica is behind until it has what its master had before") {
  using enum replica_loss;
  auto progress = replica_progress{};
  const auto findings = [&](std::uint64_t master, std::uint64_t slave) {
    auto info = cluster_info{};
    info.shards = {shard_with(true, {none, none})};
    info.shards[0].replicas[0].committed = master;
    info.shards[0].replicas[1].committed = slave;
    progress.mark(info.shards);
    return find_conditions(info, {});
  };
  CHECK(findings(10, 9).empty());
  CHECK(findings(20, 10).empty()); // Under load, a slave always lacks some records.
  const auto stuck = findings(21, 10);
  REQUIRE(stuck.size() == 1);
  CHECK(stuck[0].condition == alert_condition::replicas_missing);
  CHECK(mentions(stuck[0].text, "although it runs"));
  CHECK(findings(21, 19).size() == 1);
  CHECK(findings(22, 20).empty());
}

TEST_CASE("alert_rules: a rebuild names each shard once, and the lost disk") {
  using enum replica_loss;
  auto info = cluster_info{};
  info.shards = {shard_with(true, {none, none, disk_lost, none})};
  info.shards[0].replicas[3].node = "n3";
  info.shards[0].replicas[3].is_behind = true;
  const auto found = find_conditions(info, {});
  REQUIRE(found.size() == 1);
  CHECK(found[0].text.starts_with(
    "n3 lacks recent data of shard 1, because it has lost its disk"));
}

TEST_CASE("alert_rules: a dead node may be running") {
  const auto found = find_conditions({{}, {"n3"}, {}}, {});
  REQUIRE(found.size() == 1);
  CHECK(mentions(found[0].text, "if it runs, check its network"));
}

TEST_CASE("alert_rules: a node that cannot reach other replicas is found") {
  auto info = cluster_info{};
  info.nodes.resize(1);
  info.nodes[0].node = "n5";
  info.nodes[0].unreachable_peers = {"n4"};
  const auto found = find_conditions(info, {});
  REQUIRE(found.size() == 1);
  CHECK(found[0].condition == alert_condition::peers_unreachable);
  CHECK(found[0].text.starts_with("n5 cannot reach n4"));
}

} // namespace troupe::monitor
