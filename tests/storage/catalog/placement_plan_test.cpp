#include "actors/base/random.hpp"
#include "storage/catalog/placement_plan.hpp"

#include <algorithm>
#include <string>

#include <doctest/doctest.h>

using namespace troupe;
using namespace troupe::storage;

namespace {

node_id plan_node(std::uint64_t n) { return node_id{uuid{1, n}}; }

/// A cluster whose shards are settled and have their first member as master.
struct planned_cluster {
  plan_input in;

  planned_node& add_node(std::uint64_t n, std::string zone = {}) {
    auto& result = in.nodes[plan_node(n)];
    result.name = node_name{"n" + std::to_string(n)};
    result.zone = std::move(zone);
    return result;
  }

  planned_shard& add_shard(std::uint32_t shard, const std::vector<std::uint64_t>& nodes) {
    auto with = founding{};
    for (const auto n : nodes)
      with.config.members.push_back(
        {replica_id{with.config.members.size() + 1}, plan_node(n), member_role::voter});
    auto& result = in.shards[shard_id{shard}];
    result.wanted = new_placement(shard_id{shard}, std::move(with));
    auto role = shard_role_entry{};
    role.replica = replica_id{1};
    role.node = plan_node(nodes.front());
    role.members = result.wanted.members;
    result.master = role;
    return result;
  }

  /// Nodes 1 to `nodes`, and as many shards, each with three replicas on the first three.
  static planned_cluster of_three(std::uint64_t nodes, std::uint32_t shards) {
    auto result = planned_cluster{};
    for (auto n = std::uint64_t{1}; n <= nodes; ++n)
      result.add_node(n);
    for (auto shard = 1U; shard <= shards; ++shard)
      result.add_shard(shard, {1 + shard % 3, 1 + (shard + 1) % 3, 1 + (shard + 2) % 3});
    return result;
  }

  void empties(std::uint64_t n, const std::string& why) {
    auto& node = in.nodes.at(plan_node(n));
    node.data = node.catalog = {node_use::empties, why};
  }

  void dies(std::uint64_t n, node_use use) {
    auto& node = in.nodes.at(plan_node(n));
    node.alive = false;
    node.data = node.catalog = {use, node.name.value() + " is dead"};
  }

  [[nodiscard]] planned_shard& shard(std::uint32_t x) {
    return in.shards.at(shard_id{x});
  }
};

std::string text_of(const plan_input& in, const std::optional<member>& x) {
  return x ? in.nodes.at(x->node).name.value() : "nowhere";
}

std::vector<std::string> texts_of(const plan_input& in, const placement_plan& plan) {
  auto result = std::vector<std::string>{};
  for (const auto& x : plan.replicas)
    result.push_back(
      to_string(x.shard) + ": " + text_of(in, x.leaving) + " to " + text_of(in, x.joining)
      + ", " + x.why);
  for (const auto& x : plan.masterships)
    result.push_back(to_string(x.shard) + ": master " + text_of(in, x.to) + ", " + x.why);
  for (const auto& x : plan.obstacles)
    result.push_back(to_string(x));
  return result;
}

using texts = std::vector<std::string>;

/// The difference between the largest and the smallest number of `count`.
template <class Count>
std::size_t spread_of(const plan_input& in, Count count) {
  auto counts = std::vector<std::size_t>{};
  for (const auto& [id, node] : in.nodes)
    if (node.data.use == node_use::full)
      counts.push_back(static_cast<std::size_t>(count(id)));
  const auto [low, high] = std::ranges::minmax(counts);
  return high - low;
}

std::size_t replica_spread(const plan_input& in) {
  return spread_of(in, [&](const node_id& id) {
    return std::ranges::count_if(in.shards, [&](const auto& x) {
      return std::ranges::count(x.second.wanted.members, id, &member::node) > 0;
    });
  });
}

std::size_t mastership_spread(const plan_input& in) {
  return spread_of(in, [&](const node_id& id) {
    return std::ranges::count_if(
      in.shards, [&](const auto& x) { return x.second.master->node == id; });
  });
}

/// Carries the plans out as a master does: adds the new replica, then removes the old one.
/// Checks before each step that a majority of the voters is healthy.
class plan_executor {
public:
  explicit plan_executor(plan_input& in) : in_{in} {}

  /// Returns the number of changes after which nothing is left to do.
  std::size_t run(const plan_limits& limits = {2, true}) {
    for (auto steps = std::size_t{0};; ++steps) {
      REQUIRE(steps < 1'000);
      const auto plan = next_steps(in_, limits);
      auto under_way = std::ranges::count_if(in_.shards, [](const auto& x) {
        return x.second.master && !is_settled(x.second);
      });
      CHECK(plan.replicas.size() + std::size_t(under_way) <= limits.moves_max);
      for (const auto& x : plan.replicas) {
        auto& shard = in_.shards.at(x.shard);
        shard.wanted = with_move(std::move(shard.wanted), x);
        check_placed(shard);
      }
      for (const auto& x : plan.masterships)
        lead(in_.shards.at(x.shard), x.to);
      if (!follow_one() && !plan.moves())
        return steps;
    }
  }

private:
  static void check_placed(const planned_shard& x) {
    auto nodes = std::set<node_id>{};
    for (const auto& each : x.wanted.members) {
      CHECK(nodes.insert(each.node).second);
      CHECK(each.replica < x.wanted.next_replica);
    }
  }

  static void lead(planned_shard& x, const member& to) {
    x.master->replica = to.replica;
    x.master->node = to.node;
  }

  void check_healthy(const planned_shard& x) const {
    const auto healthy = std::ranges::count_if(x.master->members, [&](const member& y) {
      return in_.nodes.at(y.node).alive && !x.damaged.contains(y.replica);
    });
    CHECK(std::size_t(healthy) > x.master->members.size() / 2);
  }

  /// One shard makes one step towards its wanted members. Returns false if none has to.
  bool follow_one() {
    for (auto& [shard, x] : in_.shards) {
      if (!x.master || is_settled(x))
        continue;
      auto& present = x.master->members;
      const auto missing = std::ranges::find_if(x.wanted.members, [&](const member& y) {
        return std::ranges::find(present, y) == present.end();
      });
      if (missing != x.wanted.members.end()) {
        present.push_back(*missing);
      } else {
        const auto extra
          = std::ranges::find_if(present, [&kept = x.wanted.members](const member& y) {
              return std::ranges::find(kept, y) == kept.end();
            });
        if (extra->replica == x.master->replica)
          lead(x, x.wanted.members.back());
        x.damaged.erase(extra->replica);
        present.erase(extra);
      }
      check_healthy(x);
      return true;
    }
    return false;
  }

  plan_input& in_;
};

} // namespace

TEST_CASE("placement_plan: a balanced cluster is left alone") {
  auto x = planned_cluster::of_three(3, 4);
  CHECK(texts_of(x.in, next_steps(x.in)).empty());
  CHECK(texts_of(x.in, forecast(x.in)).empty());
}

TEST_CASE("placement_plan: nodes that join receive their share") {
  auto x = planned_cluster::of_three(5, 4);
  x.add_shard(0, {1, 2, 3});
  const auto first = next_steps(x.in, {2, true});
  CHECK(first.replicas.size() == 2);
  CHECK(first.replicas[0].why.ends_with(" has more replicas than n4"));
  (void)plan_executor{x.in}.run();
  CHECK(replica_spread(x.in) == 0);
  CHECK(mastership_spread(x.in) <= 1);
}

TEST_CASE("placement_plan: drained nodes are emptied, also of the catalog") {
  auto x = planned_cluster::of_three(5, 4);
  x.add_shard(0, {1, 2, 3});
  x.empties(1, "n1 is drained");
  x.empties(2, "n2 is drained");
  CHECK(next_steps(x.in).replicas.front().why == "n1 is drained");
  (void)plan_executor{x.in}.run();
  for (const auto& [shard, placed] : x.in.shards)
    for (const auto& member : placed.wanted.members)
      CHECK(member.node > plan_node(2));
}

TEST_CASE("placement_plan: without room a drained node keeps its replicas, and why") {
  auto x = planned_cluster::of_three(3, 2);
  x.empties(1, "n1 is drained");
  CHECK(
    texts_of(x.in, next_steps(x.in))
    == texts{
      "shards 1 and 2: n1 is drained, but no other node can take its replica; start "
      "another node"});
}

TEST_CASE("placement_plan: a dead node is replaced before a drained one") {
  auto x = planned_cluster::of_three(5, 2);
  x.empties(1, "n1 is drained");
  x.dies(2, node_use::empties);
  const auto plan = next_steps(x.in);
  REQUIRE(plan.replicas.size() == 1);
  CHECK(plan.replicas[0].why == "n2 is dead");
  CHECK(plan.replicas[0].leaving->node == plan_node(2));
  CHECK(plan.replicas[0].joining.replica == replica_id{4});
}

TEST_CASE("placement_plan: a node that has just died is not replaced yet") {
  auto x = planned_cluster::of_three(5, 3);
  (void)plan_executor{x.in}.run();
  x.dies(2, node_use::keeps);
  for (auto& [shard, placed] : x.in.shards)
    if (placed.master->node == plan_node(2))
      placed.master.reset();
  CHECK(texts_of(x.in, next_steps(x.in)).empty());
}

TEST_CASE("placement_plan: a returned node gets back what its former identity had") {
  auto x = planned_cluster::of_three(5, 3);
  x.dies(2, node_use::empties);
  x.in.nodes.at(plan_node(5)).name = node_name{"n2"};
  for (const auto& move : next_steps(x.in, {9, false}).replicas)
    CHECK(move.joining.node == plan_node(5));
}

TEST_CASE("placement_plan: a damaged replica moves, or is made anew on its node") {
  auto x = planned_cluster::of_three(4, 1);
  const auto damaged = x.shard(1).wanted.members[1];
  x.shard(1).damaged.insert(damaged.replica);
  CHECK(next_steps(x.in).replicas.at(0).joining.node == plan_node(4));
  x.in.nodes.erase(plan_node(4));
  const auto again = next_steps(x.in).replicas.at(0);
  CHECK(again.leaving == damaged);
  CHECK(again.joining == member{replica_id{4}, damaged.node, member_role::voter});
}

TEST_CASE("placement_plan: a repair does not return to the damaged replica") {
  auto x = planned_cluster::of_three(5, 1);
  auto& shard = x.shard(1);
  shard.damaged.insert(shard.wanted.members[1].replica);
  const auto first = next_steps(x.in).replicas.at(0);
  REQUIRE(first.joining.node == plan_node(4));
  shard.wanted = with_move(shard.wanted, first);
  x.empties(4, "n4 is drained");
  CHECK(next_steps(x.in).replicas.at(0).joining.node == plan_node(5));
}

TEST_CASE("placement_plan: a repair under way names the damage") {
  for (const auto node_count : {3U, 4U}) {
    auto x = planned_cluster::of_three(node_count, 1);
    auto& shard = x.shard(1);
    shard.damaged.insert(shard.wanted.members[0].replica);
    const auto move = next_steps(x.in).replicas.at(0);
    shard.wanted = with_move(shard.wanted, move);
    CHECK(moves_under_way(x.in).at(0).why == move.why);
  }
}

TEST_CASE("placement_plan: a shard changes one replica at a time") {
  auto x = planned_cluster::of_three(5, 1);
  x.empties(1, "n1 is drained");
  x.empties(2, "n2 is drained");
  const auto first = next_steps(x.in, {9, true});
  REQUIRE(first.replicas.size() == 1);
  x.shard(1).wanted = with_move(x.shard(1).wanted, first.replicas[0]);
  CHECK(next_steps(x.in, {9, true}).replicas.empty());
  REQUIRE(moves_under_way(x.in).size() == 1);
  CHECK(moves_under_way(x.in)[0].leaving == first.replicas[0].leaving);
  CHECK(moves_under_way(x.in)[0].joining == first.replicas[0].joining);
  auto learner = first.replicas[0].joining;
  learner.role = member_role::learner;
  x.shard(1).master->members.push_back(learner);
  CHECK(moves_under_way(x.in)[0].leaving == first.replicas[0].leaving);
  x.shard(1).master->members = x.shard(1).wanted.members;
  CHECK(moves_under_way(x.in).empty());
  CHECK(next_steps(x.in, {9, true}).replicas.size() == 1);
}

TEST_CASE("placement_plan: a new replica whose node fails is exchanged at once") {
  auto x = planned_cluster::of_three(5, 1);
  x.empties(1, "n1 is drained");
  const auto first = next_steps(x.in).replicas.at(0);
  x.shard(1).wanted = with_move(x.shard(1).wanted, first);
  x.in.nodes.at(first.joining.node).alive = false;
  x.in.nodes.at(first.joining.node).data.use = node_use::keeps;
  const auto second = next_steps(x.in).replicas.at(0);
  CHECK(second.leaving == first.joining);
  CHECK(second.joining.node != first.joining.node);
  CHECK(second.joining.replica > first.joining.replica);
}

// The planner once gave the old node a second replica of the shard. A node holds only one, so
// that move never ended.
TEST_CASE("placement_plan: a move that turns back keeps the old replica") {
  auto x = planned_cluster::of_three(4, 1);
  auto& shard = x.shard(1);
  const auto before = shard.wanted.members;
  const auto joining
    = member{shard.wanted.next_replica, plan_node(4), member_role::voter};
  shard.wanted = with_move(shard.wanted, {shard_id{1}, before[1], joining, {}});
  SUBCASE("its node leaves") { x.empties(4, "n4 leaves"); }
  SUBCASE("its node fails") { x.dies(4, node_use::keeps); }
  shard.wanted = with_move(shard.wanted, next_steps(x.in).replicas.at(0));
  CHECK(shard.wanted.members == before);
  CHECK(shard.wanted.next_replica > joining.replica);
  shard.master->members.push_back({joining.replica, joining.node, member_role::learner});
  CHECK(moves_under_way(x.in).empty());
}

TEST_CASE("placement_plan: replicas are spread over the zones first") {
  auto x = planned_cluster{};
  x.add_node(1, "a");
  x.add_node(2, "a");
  x.add_node(3, "a");
  x.add_node(4, "b");
  x.add_node(5, "c");
  for (auto shard = 1U; shard <= 6; ++shard)
    x.add_shard(shard, {1, 2, 3});
  CHECK(next_steps(x.in).replicas.at(0).why == "two of its replicas share a zone");
  (void)plan_executor{x.in}.run();
  for (const auto& [shard, placed] : x.in.shards) {
    auto zones = std::set<std::string>{};
    for (const auto& member : placed.wanted.members)
      zones.insert(x.in.nodes.at(member.node).zone);
    CHECK(zones.size() == 3);
  }
}

TEST_CASE("placement_plan: a node in maintenance keeps replicas, but no masterships") {
  auto x = planned_cluster::of_three(4, 3);
  auto& node = x.in.nodes.at(plan_node(2));
  node.data = node.catalog = {node_use::keeps, "n2 is in maintenance"};
  node.in_maintenance = true;
  (void)plan_executor{x.in}.run({2, false});
  for (const auto& [shard, placed] : x.in.shards)
    CHECK(placed.master->node != plan_node(2));
}

TEST_CASE("placement_plan: a reluctant or lagging replica gets no mastership") {
  auto list = &shard_role_entry::reluctant;
  SUBCASE("reluctant") {}
  SUBCASE("lagging") { list = &shard_role_entry::lagging; }
  auto x = planned_cluster::of_three(3, 6);
  for (auto& [shard, placed] : x.in.shards)
    for (const auto& each : placed.wanted.members) {
      if (each.node == plan_node(1)) {
        placed.master->node = each.node;
        placed.master->replica = each.replica;
      } else if (each.node == plan_node(2)) {
        (*placed.master).*list = {each.replica};
      }
    }
  const auto plan = next_steps(x.in, {2, true});
  REQUIRE(plan.masterships.size() == 1);
  CHECK(plan.masterships[0].to.node == plan_node(3));
}

TEST_CASE("placement_plan: the catalog of a single founder grows with the cluster") {
  auto x = planned_cluster{};
  for (auto n = std::uint64_t{1}; n <= 4; ++n)
    x.add_node(n);
  x.in.replica_count = 3;
  x.add_shard(0, {1});
  (void)plan_executor{x.in}.run();
  CHECK(x.shard(0).wanted.members.size() == 3);
}

TEST_CASE("placement_plan: nodes get only the replicas that suit their roles") {
  auto x = planned_cluster::of_three(5, 3);
  x.add_shard(0, {1, 2, 3});
  x.in.nodes.at(plan_node(1)).data
    = {node_use::empties, "n1 does not have the role data"};
  x.in.nodes.at(plan_node(5)).catalog
    = {node_use::empties, "n5 does not have the role management"};
  (void)plan_executor{x.in}.run();
  for (const auto& [shard, placed] : x.in.shards)
    for (const auto& member : placed.wanted.members)
      CHECK(member.node != plan_node(shard == catalog_shard ? 5 : 1));
}

TEST_CASE("placement_plan: any cluster comes to rest, evenly loaded") {
  for (auto seed = std::uint64_t{1}; seed <= 200; ++seed) {
    CAPTURE(seed);
    auto random = random_source{seed};
    auto x = planned_cluster{};
    const auto nodes = 3 + random.below(8);
    const auto zones = random.below(4);
    for (auto n = std::uint64_t{1}; n <= nodes; ++n)
      x.add_node(n, zones == 0 ? "" : std::string(1, char('a' + random.below(zones))));
    for (auto shard = 0U; shard <= 1 + random.below(12); ++shard) {
      const auto first = 1 + random.below(nodes - 2);
      x.add_shard(shard, {first, first + 1, first + 2});
    }
    if (nodes > 4 && random.chance(0.5))
      x.empties(1 + random.below(nodes), "it is drained");
    (void)plan_executor{x.in}.run({1 + random.below(3), true});
    CHECK(!next_steps(x.in, {9, true}).moves());
    if (zones <= 1) {
      CHECK(replica_spread(x.in) <= 1);
      CHECK(mastership_spread(x.in) <= 2); // Each handover must help by itself.
    }
  }
}

TEST_CASE("placement_plan: after the steps of a forecast, nothing is left to do") {
  auto x = planned_cluster::of_three(5, 4);
  x.empties(1, "n1 is drained");
  const auto all = forecast(x.in);
  CHECK(all.replicas.size() > 2);
  CHECK(all.obstacles.empty());
  for (const auto& move : all.replicas) {
    auto& shard = x.shard(move.shard.value());
    shard.wanted = with_move(std::move(shard.wanted), move);
    shard.master->members = shard.wanted.members;
  }
  CHECK(next_steps(x.in, {9, false}).replicas.empty());
}
