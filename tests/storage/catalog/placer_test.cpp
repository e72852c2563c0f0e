#include "storage/catalog/genesis.hpp"
#include "storage/catalog/placer.hpp"
#include "tests/storage/catalog/placement_events.hpp"

#include <algorithm>
#include <string>

#include <doctest/doctest.h>

namespace troupe::storage {
namespace {

using namespace std::chrono_literals;

constexpr auto placer_start = time_point{} + 24h;
constexpr auto placer_wall = wall_point{} + 24h * 365;

placement placement_in(const catalog_put& x) {
  auto result = decode_placement(as_bytes(x.value));
  REQUIRE(result);
  CHECK(x.key == placement_key(result->shard));
  return std::move(*result);
}

/// A placer of two shards with three replicas, whose only founder is node 1.
struct placer_fixture {
  placer core{{2, 3, {}}, test::founding_on({1})};
  time_point now = placer_start;
  std::uint64_t version = 100;
  std::map<shard_id, placement> placed; ///< What the catalog has.

  placer_fixture() { (void)push(test::names_push()); }

  void join(std::uint64_t count) {
    for (auto n = std::uint64_t{1}; n <= count; ++n)
      (void)core.member(test::joined(n), now);
  }

  placer::output push(const registry::push& x) {
    auto unread = std::vector<error>{};
    auto result = core.entries(x, now, placer_wall, unread);
    CHECK(unread.empty());
    return result;
  }

  /// The catalog takes everything. Returns what follows after the pause between two plans.
  placer::output accept(const placer::output& out) {
    auto versions = std::vector<std::optional<std::uint64_t>>{};
    for (auto i = std::size_t{0}; i < out.puts.size(); ++i)
      versions.emplace_back(++version);
    auto next = core.written(versions, now);
    return next.puts.empty() ? wait(50ms) : next;
  }

  /// The masters have done what was written.
  placer::output obey(const placer::output& out) {
    auto result = accept(out);
    for (const auto& x : out.puts)
      if (const auto shard = shard_of_placement_key(x.key)) {
        placed[*shard] = placement_in(x);
        auto next = push(test::master_push(placed[*shard]));
        if (!next.puts.empty())
          result = std::move(next);
      }
    return result.puts.empty() ? wait(50ms) : result;
  }

  placer::output wait(duration x) {
    now += x;
    return core.tick(now);
  }

  /// Places everything, with masters that report it.
  void place(std::uint64_t nodes) {
    join(nodes);
    auto out = core.mastership(true, now);
    while (!out.puts.empty())
      out = obey(out);
  }
};

} // namespace

TEST_CASE_FIXTURE(placer_fixture, "placer: it stores the names of nodes with replicas") {
  place(4);
  auto out = push(test::catalog_push(node_names_key, encode(node_names{}), 2));
  if (out.puts.empty())
    out = wait(1s);
  REQUIRE(out.puts.size() == 1);
  CHECK(out.puts[0].key == node_names_key);
  const auto names = decode_node_names(as_bytes(out.puts[0].value));
  REQUIRE(names);
  CHECK(names->of.size() == 4);
  CHECK(names->of.at(test::node_of(3)) == node_name{"n3"});
  CHECK(accept(out).puts.empty());
}

TEST_CASE_FIXTURE(placer_fixture, "placer: it acts only while the mastership lasts") {
  join(3);
  CHECK(wait(1h).puts.empty());
  CHECK(core.mastership(true, now).puts.size() == 3);
  CHECK(core.mastership(true, now).puts.empty());
  CHECK(core.mastership(false, now).puts.empty());
  CHECK(core.written({1, 2, 3}, now).puts.empty());
  CHECK(core.mastership(true, now).puts.size() == 3);
}

TEST_CASE_FIXTURE(
  placer_fixture, "placer: shards and the catalog are placed, then the slot map") {
  join(3);
  const auto first = core.mastership(true, now);
  REQUIRE(first.puts.size() == 3);
  for (const auto& x : first.puts)
    CHECK(std::holds_alternative<is_absent>(x.expected));
  CHECK(placement_in(first.puts[0]).members.size() == 3);
  CHECK(placement_in(first.puts[2]).shard == catalog_shard);
  CHECK(placement_in(first.puts[2]).members.size() == 1);
  const auto second = accept(first);
  REQUIRE(second.puts.size() == 1);
  CHECK(second.puts[0].key == slot_map_key);
  CHECK(*decode_slot_map(as_bytes(second.puts[0].value)) == initial_slots(2));
  CHECK(accept(second).puts.empty());
}

TEST_CASE_FIXTURE(
  placer_fixture, "placer: it waits for as many nodes as replicas, and says so") {
  join(1);
  auto out = core.mastership(true, now);
  CHECK(out.puts.empty());
  const auto text
    = "shards wait for nodes: 1 of 3 alive; start another node, or found the cluster with "
      "fewer replicas";
  CHECK(out.failure == text);
  CHECK(core.report({}, now, placer_wall).waiting == text);
  join(2);
  CHECK(wait(50ms).failure->starts_with("shards wait for nodes: 2 of 3 alive; "));
  join(3);
  out = wait(50ms);
  CHECK(out.puts.size() == 3);
  CHECK(out.failure == "");
}

TEST_CASE("placer: shards wait for all founders, but not for ever") {
  auto core = placer{{2, 3, {}}, test::founding_on({1, 2, 3, 4})};
  for (auto n : {3U, 2U, 1U})
    (void)core.member(test::joined(n), placer_start);
  auto out = core.mastership(true, placer_start);
  CHECK(out.puts.empty());
  CHECK(
    out.failure
    == "shards wait for founders: 3 of 4 alive; after a while the shards are placed without "
       "the others");
  CHECK(out.wake_at == placer_start + 10s);
  CHECK(core.tick(placer_start + 9'999ms).puts.empty());
  out = core.tick(placer_start + 10s);
  REQUIRE(out.puts.size() == 3);
  CHECK(placement_in(out.puts[0]).members.front().node == test::node_of(1));
}

TEST_CASE_FIXTURE(placer_fixture, "placer: after failures it waits, longer and longer") {
  join(3);
  auto out = core.mastership(true, now);
  for (auto pause : {100ms, 200ms, 400ms, 800ms, 1'600ms, 3'200ms, 5'000ms, 5'000ms}) {
    REQUIRE(out.puts.size() == 3);
    CHECK(core.failed(now).wake_at == now + pause);
    CHECK(wait(pause - 1ms).puts.empty());
    out = wait(1ms);
  }
  CHECK(accept(out).puts.size() == 1);
}

TEST_CASE_FIXTURE(placer_fixture, "placer: an answer that does not come is a failure") {
  join(3);
  const auto out = core.mastership(true, now);
  CHECK(out.wake_at == now + 10s);
  CHECK(wait(10s).puts.empty());
  CHECK(wait(100ms).puts.size() == 3);
}

TEST_CASE_FIXTURE(placer_fixture, "placer: what another placer has written stays") {
  join(3);
  const auto out = core.mastership(true, now);
  auto theirs = new_placement(shard_id{1}, test::founding_on({3, 2, 1}));
  CHECK(core.written({std::nullopt, 102, 103}, now).puts.empty());
  (void)push(test::catalog_push(placement_key(shard_id{1}), encode(theirs), 101));
  const auto next = wait(100ms);
  REQUIRE(next.puts.size() == 1);
  CHECK(next.puts[0].key == slot_map_key);
}

TEST_CASE_FIXTURE(placer_fixture, "placer: the catalog of one founder grows to three") {
  place(3);
  CHECK(placed.at(catalog_shard).members.size() == 3);
  CHECK(core.report({}, now, placer_wall).next.replicas.empty());
}

TEST_CASE_FIXTURE(
  placer_fixture, "placer: a change names the version that it replaces, and its reason") {
  place(4);
  (void)core.member(test::died(2), now);
  auto out = wait(10min);
  REQUIRE(!out.puts.empty());
  CHECK(std::holds_alternative<has_version>(out.puts[0].expected));
  const auto begun
    = core.written(std::vector<std::optional<std::uint64_t>>(out.puts.size(), 999), now)
        .begun;
  REQUIRE(begun.size() == out.puts.size());
  CHECK(begun[0].find("because n2 is gone for more than 10 min") != std::string::npos);
}

TEST_CASE_FIXTURE(placer_fixture, "placer: orders can be tried before they are written") {
  place(3);
  const auto drained = node_orders{{{test::node_of(2), true, {}, 0}}, 0};
  const auto tried = core.report(drained, now, placer_wall);
  REQUIRE(tried.next.obstacles.size() == 1);
  CHECK(
    to_string(tried.next.obstacles[0])
    == "shards 0, 1 and 2: n2 is drained, but no other node can take its replica; start "
       "another node");
  CHECK(core.report({}, now, placer_wall).next.obstacles.empty());
}

TEST_CASE_FIXTURE(
  placer_fixture,
  "placer: masterships are balanced when the cluster is calm, or on request") {
  place(3);
  for (auto& [shard, x] : placed) { // Node 1 becomes master of all.
    const auto own = std::ranges::find(x.members, test::node_of(1), &member::node);
    (void)push(test::master_push(x, 2, *own));
  }
  CHECK(!wait(59s).handover);
  const auto asked = node_orders{{}, 5};
  (void)push(test::catalog_push(node_orders_key, encode(asked), 999));
  const auto out = wait(50ms);
  REQUIRE(out.handover);
  CHECK(out.handover->from == test::node_of(1));
  CHECK(!wait(1s).handover);
  CHECK(!core.handed_over(out.handover->to.node, now).handover);
  CHECK(wait(2s).handover);
}

TEST_CASE_FIXTURE(
  placer_fixture,
  "placer: failed handovers wait longer each time, until a node returns") {
  place(3);
  for (auto& [shard, x] : placed) {
    const auto own = std::ranges::find(x.members, test::node_of(1), &member::node);
    (void)push(test::master_push(x, 2, *own));
  }
  auto attempts = std::vector<time_point>{};
  const auto fail_for = [&](duration length) {
    for (const auto end = now + length; now < end;)
      if (const auto next = wait(1s).handover) {
        if (next->to.node == test::node_of(2))
          attempts.push_back(now);
        REQUIRE(!core.handover_failed(next->to.node, now).handover);
      }
  };
  const auto pause_before
    = [&](std::size_t i) { return attempts.at(i) - attempts.at(i - 1); };
  fail_for(10min);
  CHECK(pause_before(1) == 4s);
  CHECK(pause_before(2) == 8s);
  CHECK(pause_before(attempts.size() - 1) == 2min);
  attempts.clear();
  (void)core.member(test::joined(3), now);
  fail_for(70s);
  CHECK(pause_before(1) == 4s);
}

TEST_CASE_FIXTURE(
  placer_fixture,
  "placer: replicas that are damaged again and again are replaced rarely") {
  place(4);
  auto repairs = std::vector<time_point>{};
  for (const auto end = now + 20min; now < end;) {
    const auto replica = placed.at(shard_id{1}).members.back().replica;
    auto entry = registry::view_entry{};
    entry.key.name = damage_prefix + std::string{"1"};
    entry.owner = registry::owner_id{test::node_of(9)};
    entry.value = encode(damage_entry{shard_id{1}, replica, "a bit has changed"});
    auto out = push(test::push_of(registry::entry_kind::shard_role, std::move(entry)));
    if (out.puts.empty())
      out = wait(1s);
    for (const auto& x : out.puts)
      if (
        x.key == placement_key(shard_id{1})
        && std::ranges::count(placement_in(x).members, replica, &member::replica) == 0)
        repairs.push_back(now);
    if (!out.puts.empty())
      (void)obey(out);
  }
  REQUIRE(repairs.size() >= 4);
  CHECK(repairs.size() <= 6);
  CHECK(repairs[1] - repairs[0] >= 1min);
  CHECK(repairs[2] - repairs[1] >= 2min);
  CHECK(repairs[3] - repairs[2] >= 4min);
}

TEST_CASE_FIXTURE(
  placer_fixture, "placer: a repair whose new node fails goes on without a pause") {
  place(4);
  (void)push(test::master_push(placed.at(shard_id{1}), 2));
  const auto damaged = placed.at(shard_id{1}).members.back();
  // The master never carries out these moves, so it keeps the damaged replica.
  const auto next_members = [&](placer::output out) {
    for (const auto end = now + 5s; now < end;) {
      const auto put
        = std::ranges::find(out.puts, placement_key(shard_id{1}), &catalog_put::key);
      if (put != out.puts.end()) {
        auto result = placement_in(*put).members;
        (void)core.written(std::vector(out.puts.size(), std::optional{++version}), now);
        return result;
      }
      out = out.puts.empty() ? wait(50ms) : accept(out);
    }
    return std::vector<member>{};
  };
  auto entry = registry::view_entry{};
  entry.key.name = damage_prefix + std::string{"1"};
  entry.owner = registry::owner_id{damaged.node};
  entry.value = encode(damage_entry{shard_id{1}, damaged.replica, "a bit has changed"});
  const auto moved = next_members(
    push(test::push_of(registry::entry_kind::shard_role, std::move(entry))));
  REQUIRE(moved.size() == 3);
  REQUIRE(moved.back().node != damaged.node);

  auto death = test::died(1);
  for (auto n = std::uint64_t{1}; death.about.node.id != moved.back().node; ++n)
    death = test::died(n);
  const auto taken_back = next_members(core.member(death, now));
  REQUIRE(std::ranges::count(taken_back, damaged) == 1);

  const auto repaired = next_members({});
  REQUIRE(repaired.size() == 3);
  CHECK(repaired.back().node == damaged.node);
  CHECK(repaired.back().replica != damaged.replica);
}

TEST_CASE_FIXTURE(
  placer_fixture, "placer: a repair that was not written is tried again") {
  place(4);
  const auto replica = placed.at(shard_id{1}).members.back().replica;
  const auto repairs = [&](const placer::output& out) {
    return std::ranges::any_of(out.puts, [&](const auto& x) {
      return x.key == placement_key(shard_id{1})
             && std::ranges::count(placement_in(x).members, replica, &member::replica)
                  == 0;
    });
  };
  const auto is_repaired_soon = [&](placer::output out) {
    for (auto i = 0; i < 10 && out.puts.empty(); ++i)
      out = wait(1s);
    return repairs(out);
  };
  auto entry = registry::view_entry{};
  entry.key.name = damage_prefix + std::string{"1"};
  entry.owner = registry::owner_id{test::node_of(9)};
  entry.value = encode(damage_entry{shard_id{1}, replica, "a bit has changed"});
  REQUIRE(is_repaired_soon(
    push(test::push_of(registry::entry_kind::shard_role, std::move(entry)))));
  CHECK(is_repaired_soon(core.failed(now)));
}

} // namespace troupe::storage
