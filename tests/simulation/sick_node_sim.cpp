/// Masters leave a node with a lasting fault, stay away, and return when the fault has ended.
#include "actors/parts/alerts.hpp"
#include "storage/shards/storage_config.hpp"
#include "storage/sickness/probe_advice.hpp"
#include "tests/simulation/node_cluster.hpp"

#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::test {
namespace {

using namespace std::chrono_literals;

struct sick_cluster {
  sick_cluster() {
    nodes.start();
    REQUIRE(nodes.run_until(60s, [this] { return leads(1) && leads(2); }));
    nodes.run_for(10s);
  }

  bool leads(std::size_t index) {
    return nodes.at(index).watch()->mastership_count() > 0;
  }

  bool sheds(std::size_t index) {
    return nodes.at(index).find<std::shared_ptr<sickness::probe_advice>>()->fails;
  }

  std::string alert_of(std::size_t index) {
    for (const auto& x : nodes.at(index).find<std::shared_ptr<parts::alerts>>()->list())
      if (x.condition == "node_sick")
        return x.text;
    return {};
  }

  void slow_down(const std::string& one, const std::string& other, duration extra) {
    nodes.network().strike(sim::delay{one, other, extra, 1h});
    nodes.network().strike(sim::delay{other, one, extra, 1h});
  }

  void check_masters_return() {
    nodes.network().strike(sim::heal_all{});
    nodes.at(2).pace() = {};
    CHECK(nodes.run_until(
      20s, [this] { return alert_of(2).starts_with("n3 has no symptom any more"); }));
    CHECK(!leads(2));
    CHECK(nodes.run_until(40s, [this] { return leads(2); }));
    CHECK(alert_of(2).empty());
    CHECK(!sheds(2));
  }

  node_cluster nodes{
    {.seed = 1,
     .node_count = 3,
     .services = [](std::size_t) { return std::vector<router::service_definition>{}; },
     .configure
     = [](config_set& x) { x.of<storage::storage_config>().shard_count = 4; }}};
};

TEST_CASE_FIXTURE(sick_cluster, "nodes: all masters leave both ends of a cut link") {
  nodes.network().strike(sim::cut{"n2", "n3"});
  nodes.run_for(15s);
  CHECK(!nodes.run_until(30s, [this] { return leads(1) || leads(2); }));
  CHECK(alert_of(0).empty());
  CHECK(alert_of(1).starts_with("The link between n2 and n3 is cut"));
  CHECK(alert_of(2).starts_with("The link between n3 and n2 is cut"));
  CHECK((!sheds(1) && !sheds(2)));
  check_masters_return();
}

TEST_CASE_FIXTURE(sick_cluster, "nodes: masters leave a node with a slow network") {
  slow_down("n1", "n3", 250ms);
  slow_down("n2", "n3", 250ms);
  nodes.run_for(15s);
  CHECK(!nodes.run_until(30s, [this] { return leads(2); }));
  CHECK(alert_of(0) + alert_of(1) == "");
  CHECK(alert_of(2).starts_with("The link between n3 and n1, n2 is slow"));
  CHECK(sheds(2));
  check_masters_return();
}

TEST_CASE_FIXTURE(sick_cluster, "nodes: masters leave a node whose disk hangs") {
  nodes.at(2).pace().stalled_until = nodes.engine().now() + 1h;
  // The disk of an idle node has work at least once a minute.
  REQUIRE(nodes.run_until(75s, [this] { return !alert_of(2).empty(); }));
  nodes.run_for(8s);
  CHECK(!nodes.run_until(30s, [this] { return leads(2); }));
  CHECK(alert_of(2).starts_with("The disk of n3 hangs"));
  check_masters_return();
}

TEST_CASE_FIXTURE(
  sick_cluster, "nodes: nobody is sick for a slow cluster or a dead peer") {
  slow_down("n1", "n2", 30ms);
  slow_down("n1", "n3", 30ms);
  slow_down("n2", "n3", 30ms);
  for (auto i = std::size_t{0}; i < nodes.size(); ++i)
    nodes.at(i).pace() = {.sync_min = 10ms, .sync_max = 10ms};
  const auto is_any_sick = [this] { return !(alert_of(0) + alert_of(1)).empty(); };
  CHECK(!nodes.run_until(30s, is_any_sick));
  CHECK(alert_of(2).empty());
  nodes.at(2).crash(lab::crash_kind::power);
  CHECK(!nodes.run_until(30s, is_any_sick));
}

} // namespace
} // namespace troupe::test
