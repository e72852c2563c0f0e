#include "router/sql/moves/move.hpp"
#include "router/sql/moves/requests.hpp"
#include "tests/router/sql/moves/move_model.hpp"

#include <algorithm>
#include <chrono>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::router::test {
using namespace troupe::sql;

namespace {

using namespace std::chrono_literals;
using move_phase = schema_move::phase;

error ask_move(
  move_model& model, const std::string& group,
  const std::vector<std::string>& dead = {}) {
  return model.perform([&] {
    static_cast<void>(
      move_requests{model, model.servers(), dead}.move(move_model::schema, group));
  });
}

void move_well(move_model& model, const std::string& group) {
  REQUIRE_FALSE(ask_move(model, group));
  model.run_for(10min);
  REQUIRE(model.verdict() == "");
}

TEST_CASE("sql mover: an undisturbed move holds the schema for a moment") {
  auto model = move_model{1};
  move_well(model, "g2");
  CHECK(model.map().group_of(move_model::schema) == "g2");
  CHECK(model.moves().back().attempts == 1);
  CHECK(model.at["g2"].master.rows > 0);
  CHECK(model.longest_hold > 0ms);
  CHECK(model.longest_hold < 100ms);
}

TEST_CASE("sql mover: each fault at each step leaves the schema whole on one side") {
  for (const auto locks : {false, true}) {
    auto plain = move_model{1};
    plain.locks_for_snapshots = locks;
    move_well(plain, "g2");
    for (auto step = 0; step < plain.steps; ++step) {
      // The second round has the same steps and two more pauses, so a third of it suffices.
      for (auto fault = locks ? 1 + step % 3 : 1; fault < move_fault_count;
           fault += locks ? 3 : 1) {
        CAPTURE(step);
        CAPTURE(fault);
        auto model
          = move_model{static_cast<std::uint64_t>(step * move_fault_count + fault)};
        model.locks_for_snapshots = locks;
        model.fault_at = [=](int x) {
          return x == step ? static_cast<move_fault>(fault) : move_fault::none;
        };
        move_well(model, "g2");
        REQUIRE(model.longest_hold < 1s);
      }
    }
  }
}

TEST_CASE("sql mover: many faults and late movers leave the schema whole on one side") {
  for (auto seed = std::uint64_t{1}; seed <= 150; ++seed) {
    CAPTURE(seed);
    auto model = move_model{seed};
    model.locks_for_snapshots = seed % 4 == 0;
    // Most of them strike while the schema is held. Few runs have a cancellation.
    model.fault_at = [&model, seed](int step) {
      if (step > 600 || model.random.below(model.map().held.empty() ? 100 : 6) != 0)
        return move_fault::none;
      if (model.random.below(2) == 0)
        return move_fault::mover_stalls;
      return static_cast<move_fault>(
        model.random.below(move_fault_count - (seed % 5 == 0 ? 0 : 1)));
    };
    move_well(model, "g2");
  }
}

TEST_CASE("sql mover: a job makes the move begin again") {
  auto model = move_model{1};
  auto has_struck = false;
  model.fault_at = [&](int) {
    if (has_struck || model.moves().back().now_in != move_phase::comparing)
      return move_fault::none;
    has_struck = true;
    return move_fault::job;
  };
  move_well(model, "g2");
  CHECK(model.moves().back().attempts == 2);
  CHECK(model.moves().back().failure == "a job has changed the tables of the database");
}

TEST_CASE("sql mover: a mover that stalls behind the fence does not switch") {
  auto model = move_model{1};
  auto fenced_steps = 0;
  model.fault_at = [&](int) {
    // Three steps drain the source, and the fourth reads the map for the decision.
    if (model.at["g1"].slave.is_fenced && ++fenced_steps == 4)
      model.sleep(model.config.move_pause_max);
    return move_fault::none;
  };
  move_well(model, "g2");
  CHECK(model.moves().back().attempts == 2);
  CHECK(model.moves().back().failure.ends_with("longer than sql.move_pause_max"));
}

TEST_CASE("sql mover: the clean-up spares a schema that is at the source again") {
  auto model = move_model{1};
  auto has_struck = false;
  model.fault_at = [&](int) {
    if (
      model.moves().back().now_in == move_phase::cleaning
      && !std::exchange(has_struck, true))
      model.reload_at("g1");
    return move_fault::none;
  };
  REQUIRE_FALSE(ask_move(model, "g2"));
  model.run_for(1min);
  CHECK(model.violation == "");
  CHECK(model.moves().back().now_in == move_phase::done);
  CHECK(model.at["g1"].master.exists);
  CHECK(model.at["g1"].master.runs_events);
}

TEST_CASE("sql mover: a clean-up that has failed precedes the next move") {
  auto model = move_model{1};
  REQUIRE_FALSE(ask_move(model, "g2"));
  REQUIRE_FALSE(model.perform([&] {
    static_cast<void>(move_requests{model, model.servers()}.move("shop__02", "g2"));
  }));
  auto is_overtaken = false;
  model.fault_at = [&](int) {
    const auto moves = model.moves();
    if (moves.front().now_in != move_phase::cleaning)
      return move_fault::none;
    is_overtaken = is_overtaken || moves.back().attempts > 0;
    if (model.obstacle)
      return move_fault::none;
    model.obstacle = fail(ec::invalid_argument, "the servers model only one schema");
    return move_fault::fails_before;
  };
  model.run_for(1min);
  CHECK(model.violation == "");
  CHECK(model.moves().front().now_in == move_phase::done);
  CHECK(model.moves().front().failure == "the step has failed");
  CHECK(model.moves().back().attempts == 1);
  CHECK_FALSE(is_overtaken);
}

TEST_CASE("sql mover: giving up ends a former mover's connection to the source") {
  auto model = move_model{1};
  auto former = std::uint64_t{0};
  auto strikes = 0;
  model.fault_at = [&](int) {
    if (strikes == 2 || model.moves().back().now_in != move_phase::copying)
      return move_fault::none;
    former = model.at["g1"].owner;
    return ++strikes == 1 ? move_fault::cancel : move_fault::mover_dies;
  };
  move_well(model, "g2");
  CHECK(model.moves().back().now_in == move_phase::cancelled);
  CHECK(model.at["g1"].owner != former);
}

TEST_CASE("sql mover: long transactions delay the switch, but not by a new copy") {
  auto model = move_model{1};
  model.nodes.front().users = 1;
  model.busy_fences = 2;
  REQUIRE_FALSE(ask_move(model, "g2"));
  model.run_for(30s);
  CHECK(model.moves().back().now_in == move_phase::switching);
  CHECK(model.moves().back().failure.find("the node n1 has 1 open") != std::string::npos);
  model.nodes.front().users = 0;
  model.run_for(10min);
  CHECK(model.verdict() == "");
  CHECK(model.moves().back().attempts == 1);
  CHECK(model.longest_hold < 1500ms);
}

TEST_CASE("sql mover: a target that does not keep up causes no pause") {
  auto model = move_model{1};
  model.round_time = 1min;
  REQUIRE_FALSE(ask_move(model, "g2"));
  model.run_for(1h);
  CHECK(model.moves().back().failure.ends_with("does not keep up with the writes"));
  CHECK(model.longest_hold == 0ms);
}

TEST_CASE("sql mover: a move that keeps failing raises an alert until it succeeds") {
  auto model = move_model{1};
  REQUIRE_FALSE(ask_move(model, "g2"));
  model.obstacle = fail(ec::wrong_state, "the disk is full");
  model.run_for(300ms);
  CHECK(model.alerts.empty());
  model.run_for(1min);
  CHECK(model.alerts[move_model::schema].ends_with("keeps failing: the disk is full"));
  CHECK(model.moves().back().attempts < 10);
  model.obstacle = {};
  model.run_for(10min, false);
  CHECK(model.verdict() == "");
  CHECK(model.alerts.empty());
}

TEST_CASE("sql mover: an obstacle that appears later refuses the move") {
  auto model = move_model{1};
  REQUIRE_FALSE(ask_move(model, "g2"));
  model.obstacle = fail(ec::invalid_argument, "the table t has the engine MyISAM");
  model.run_for(1min);
  CHECK(model.verdict() == "");
  CHECK(model.moves().back().now_in == move_phase::refused);
  CHECK(model.moves().back().failure == "the table t has the engine MyISAM");
}

TEST_CASE(
  "sql mover: the old tables are dropped after their time, or before they return") {
  auto model = move_model{1};
  model.config.keep_moved = 1min;
  move_well(model, "g2");
  model.run_for(50s, false);
  CHECK(model.at["g1"].master.has_archive);
  CHECK(ask_move(model, "g1", {"n3"}) == ec::wrong_state);
  move_well(model, "g1");
  CHECK_FALSE(model.at["g1"].master.has_archive);
  CHECK(model.at["g2"].master.has_archive);
  model.run_for(70s, false);
  CHECK_FALSE(model.at["g2"].master.has_archive);
  CHECK(model.moves().empty());
}

TEST_CASE("sql mover: requests that cannot succeed are refused at once") {
  auto model = move_model{1};
  CHECK(ask_move(model, "g9") == ec::not_found);
  CHECK_FALSE(ask_move(model, "g1"));
  model.nodes.push_back({.name = "n2", .failure = "unknown question", .is_old = true});
  CHECK(ask_move(model, "g2") == ec::version_mismatch);
  model.nodes.pop_back();
  model.obstacle = fail(ec::invalid_argument, "no");
  CHECK(ask_move(model, "g2") == ec::invalid_argument);
  model.obstacle = {};
  CHECK(model.moves().empty());
  CHECK_FALSE(ask_move(model, "g2"));
  CHECK(ask_move(model, "g2") == ec::busy);
  CHECK(ask_move(model, "g1") == ec::busy);
}

TEST_CASE("sql mover: a rebalance is cancelled as a whole") {
  auto model = move_model{1};
  const auto requests = move_requests{model, model.servers()};
  auto text = std::string{};
  REQUIRE_FALSE(model.perform([&] { text = requests.rebalance("shop", {"g2"}); }));
  CHECK(text.starts_with("4 of the 4 slots of shop will move"));
  CHECK(text.find("shop is no slot and stays in g1") != std::string::npos);
  CHECK(model.perform([&] { text = requests.rebalance("shop", {}); }) == ec::busy);
  REQUIRE_FALSE(model.perform([&] { text = requests.cancel("shop"); }));
  model.run_for(1min);
  CHECK(
    std::ranges::count(model.moves(), move_phase::cancelled, &schema_move::now_in) == 4);
  CHECK(model.perform([&] { text = requests.cancel("shop"); }) == ec::not_found);
}

TEST_CASE("sql mover: no plan evens the groups out with fewer moves") {
  const auto names = std::vector<std::string>{"a", "b", "c", "d"};
  const auto wanted = std::vector<std::string>{"b", "c", "d"};
  const auto is_even = [](const std::vector<std::string>& slots) {
    const auto count = [&slots](const char* x) { return std::ranges::count(slots, x); };
    const auto counts = {count("b"), count("c"), count("d")};
    return count("a") == 0 && std::max(counts) - std::min(counts) <= 1;
  };
  auto all = std::vector<std::vector<std::string>>{};
  for (auto x = 0U; x < 256; ++x)
    all.push_back({names[x & 3], names[x >> 2 & 3], names[x >> 4 & 3], names[x >> 6]});
  for (const auto& before : all) {
    auto fewest = before.size();
    for (const auto& other : all) {
      auto differences = std::size_t{0};
      for (auto i = std::size_t{0}; i < before.size(); ++i)
        differences += before[i] != other[i] ? 1 : 0;
      if (differences < fewest && is_even(other))
        fewest = differences;
    }
    auto after = before;
    const auto plan = even_out(before, wanted);
    for (const auto& x : plan)
      after[x.first] = x.second;
    REQUIRE(is_even(after));
    REQUIRE(plan.size() == fewest);
  }
}

TEST_CASE("sql mover: the entry of a move keeps all its fields") {
  const auto x = schema_move{
    7, "a`b", "g1", "g2", move_phase::cleaning, 3,         true, true, true, 2, "why",
    4, 5,     6,    7ms,  wall_point{8s},       {"e", "f"}};
  CHECK((read_move(print_move(x)) == x));
  CHECK_FALSE(read_move("\xff"));
  CHECK(move_key(9) < move_key(10));
}

} // namespace
} // namespace troupe::router::test
