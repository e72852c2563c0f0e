#include "apps/lab/chaos/nemesis.hpp"

#include <map>
#include <set>
#include <thread>

#include <doctest/doctest.h>

using namespace troupe;
using namespace troupe::lab;
using namespace std::chrono_literals;

namespace {

/// Records what the nemesis does.
class paper_world final : public chaos_world {
public:
  explicit paper_world(std::size_t node_count) {
    for (std::size_t i = 0; i < node_count; ++i) {
      nodes_.push_back({});
      nodes_.back().name = "n" + std::to_string(i + 1);
      running.insert(i);
    }
  }

  [[nodiscard]] const std::vector<apps::local_node>& nodes() const override {
    return nodes_;
  }
  error start(std::size_t node) override {
    running.insert(node);
    return {};
  }
  [[nodiscard]] bool runs(std::size_t node) const override {
    return running.contains(node);
  }
  std::optional<std::string> ended_by_itself(std::size_t node) override {
    if (crashed.erase(node) == 0)
      return std::nullopt;
    running.erase(node);
    return "exited with code 3";
  }
  error kill(std::size_t node) override {
    running.erase(node);
    return {};
  }
  error pause(std::size_t node) override {
    paused.insert(node);
    return {};
  }
  error resume(std::size_t node) override {
    paused.erase(node);
    return {};
  }
  void starve(std::size_t node, duration) override { starving.insert(node); }
  void feed(std::size_t node) override { starving.erase(node); }
  error cut_log(std::size_t node, random_source&) override {
    CHECK_FALSE(running.contains(node));
    damage.push_back("cut " + nodes_[node].name);
    return {};
  }
  error copy_data(std::size_t node) override {
    damage.push_back("copy " + nodes_[node].name);
    return {};
  }
  error roll_back(std::size_t node) override {
    damage.push_back("roll back " + nodes_[node].name);
    return kill(node);
  }
  error inject(std::size_t node, const apps::injected_fault& x) override {
    CHECK(running.contains(node));
    CHECK_FALSE(paused.contains(node));
    injected[node].push_back(x);
    return {};
  }
  error heal(std::size_t node) override {
    injected.erase(node);
    return {};
  }

  /// The nodes that have such a fault.
  [[nodiscard]] std::set<std::size_t> having(fault_kind kind) const {
    auto result = std::set<std::size_t>{};
    for (const auto& [node, faults] : injected)
      for (const auto& x : faults)
        if (x.kind == kind)
          result.insert(node);
    return result;
  }

  std::set<std::size_t> running;
  std::set<std::size_t> paused;
  std::set<std::size_t> starving;
  std::set<std::size_t> crashed;
  std::vector<std::string> damage;
  std::map<std::size_t, std::vector<apps::injected_fault>> injected;

private:
  std::vector<apps::local_node> nodes_;
};

using set = std::set<std::size_t>;

planned_fault fault(fault_kind kind, std::optional<std::string> target, duration length) {
  return {1, 0s, kind, 5, std::move(target), length};
}

/// A nemesis over a world of three nodes.
struct fixture {
  nemesis start(fault_plan plan) {
    return nemesis{world, clock, std::move(plan), [](const std::string&) {}};
  }

  paper_world world{3};
  run_clock clock;
};

} // namespace

TEST_CASE_FIXTURE(fixture, "nemesis: healing starts a killed node") {
  auto x = start({fault(fault_kind::kill, "n2", 1h)});
  CHECK_FALSE(x.act());
  CHECK(world.running == set{0, 2});
  REQUIRE(x.strikes().size() == 1);
  CHECK(x.strikes().front().nodes == std::vector<std::string>{"n2"});
  CHECK_FALSE(x.strikes().front().ended);
  CHECK_FALSE(x.heal());
  CHECK(world.running == set{0, 1, 2});
  CHECK(x.strikes().front().ended);
  CHECK_FALSE(x.next());
}

TEST_CASE_FIXTURE(
  fixture, "nemesis: a disk is copied at first, and rolled back at the end") {
  auto x = start({fault(fault_kind::rollback, "n2", 1h)});
  CHECK_FALSE(x.act());
  CHECK(world.running == set{0, 1, 2});
  CHECK(world.damage == std::vector<std::string>{"copy n2"});
  CHECK_FALSE(x.heal());
  CHECK(world.damage == std::vector<std::string>{"copy n2", "roll back n2"});
  CHECK(world.running == set{0, 1, 2});
}

TEST_CASE_FIXTURE(fixture, "nemesis: only one node loses data") {
  auto x = start(
    {fault(fault_kind::lost_end, "n2", 1h), fault(fault_kind::rollback, "n3", 1h)});
  CHECK_FALSE(x.act());
  CHECK(world.damage == std::vector<std::string>{"cut n2"});
  CHECK_FALSE(x.strikes().back().struck());
}

TEST_CASE_FIXTURE(fixture, "nemesis: a fault ends after its length") {
  auto x = start({fault(fault_kind::pause, "n1", 1ms)});
  CHECK_FALSE(x.act());
  CHECK(world.paused == set{0});
  while (x.next() && clock.now() < *x.next())
    std::this_thread::yield();
  CHECK_FALSE(x.act());
  CHECK(world.paused.empty());
}

TEST_CASE_FIXTURE(fixture, "nemesis: a starved node gets its CPU time back") {
  auto x = start({fault(fault_kind::starve, "n2", 1h)});
  CHECK_FALSE(x.act());
  CHECK(world.starving == set{1});
  CHECK_FALSE(x.heal());
  CHECK(world.starving.empty());
}

TEST_CASE_FIXTURE(fixture, "nemesis: a node without power is dead and silent") {
  auto x = start({fault(fault_kind::power_loss, "n2", 1h)});
  CHECK_FALSE(x.act());
  CHECK(world.running == set{0, 2});
  CHECK(world.having(fault_kind::partition) == set{0, 1, 2});
  CHECK(x.deaths().empty());
  CHECK_FALSE(x.heal());
  CHECK(world.running == set{0, 1, 2});
  CHECK(world.having(fault_kind::partition).empty());
}

TEST_CASE_FIXTURE(
  fixture, "nemesis: a delay with a value slows only its target's links") {
  auto slow = fault(fault_kind::delay, "n3", 1h);
  slow.value = 250ms;
  auto x = start({slow});
  CHECK_FALSE(x.act());
  REQUIRE(world.having(fault_kind::delay) == set{2});
  CHECK(world.injected[2].front().delay == 250ms);
  CHECK(world.injected[2].front().peers.empty());
}

TEST_CASE_FIXTURE(fixture, "nemesis: a node has one fault of its process at a time") {
  auto x = start({fault(fault_kind::kill, "n1", 1h), fault(fault_kind::pause, "n1", 1h)});
  CHECK_FALSE(x.act());
  CHECK(world.paused.empty());
  REQUIRE(x.strikes().size() == 2);
  CHECK_FALSE(x.strikes().back().struck());
}

TEST_CASE_FIXTURE(fixture, "nemesis: kill_all kills all nodes that have no such fault") {
  auto x = start(
    {fault(fault_kind::pause, "n1", 1h), fault(fault_kind::kill_all, std::nullopt, 1h)});
  CHECK_FALSE(x.act());
  CHECK(world.running == set{0});
  CHECK_FALSE(x.heal());
  CHECK(world.running == set{0, 1, 2});
  CHECK(world.paused.empty());
}

TEST_CASE_FIXTURE(fixture, "nemesis: faults of links add up, and end on their own") {
  auto x
    = start({fault(fault_kind::one_way, "n1", 2h), fault(fault_kind::isolate, "n2", 1h)});
  CHECK_FALSE(x.act());
  CHECK(world.having(fault_kind::one_way) == set{0});
  CHECK(world.having(fault_kind::partition) == set{0, 1, 2});
  for (const auto& request : world.injected[1]) {
    CHECK(request.length > 59min);
    CHECK(request.length <= 1h);
  }
  CHECK_FALSE(x.heal());
  CHECK(world.injected.empty());
}

TEST_CASE_FIXTURE(fixture, "nemesis: a node that starts again gets its faults again") {
  auto x
    = start({fault(fault_kind::isolate, "n1", 1h), fault(fault_kind::restart, "n2", 1h)});
  CHECK_FALSE(x.act());
  REQUIRE(world.injected[1].size() == 2);
  CHECK(world.injected[1].back().peers == std::vector{node_name{"n1"}});
}

TEST_CASE_FIXTURE(fixture, "nemesis: a stopped node gets its faults when it continues") {
  auto x = start(
    {fault(fault_kind::pause, "n2", 100ms), fault(fault_kind::isolate, "n1", 1h)});
  CHECK_FALSE(x.act());
  CHECK(world.having(fault_kind::partition) == set{0, 2});
  while (clock.now() < *x.next())
    std::this_thread::yield();
  CHECK_FALSE(x.act());
  CHECK(world.having(fault_kind::partition) == set{0, 1, 2});
}

TEST_CASE_FIXTURE(fixture, "nemesis: a node whose disk was full is started again") {
  auto x = start({fault(fault_kind::full_disk, "n3", 1h)});
  CHECK_FALSE(x.act());
  CHECK(world.having(fault_kind::full_disk) == set{2});
  world.crashed = {2};
  CHECK(x.deaths().empty());
  CHECK_FALSE(x.heal());
  CHECK(world.running == set{0, 1, 2});
}

TEST_CASE_FIXTURE(fixture, "nemesis: a node that ends by itself is reported once") {
  auto x = start({});
  world.crashed = {1};
  CHECK(x.deaths() == std::vector<std::string>{"n2 exited with code 3"});
  CHECK(x.deaths().empty());
  CHECK_FALSE(x.heal());
  CHECK(world.running == set{0, 1, 2});
}
