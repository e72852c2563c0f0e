/// Timers, jobs, erasure and expiry of entities, while masters are killed and slots move.
#include "actors/base/marks.hpp"
#include "router/actors/outbox/outbox_keys.hpp"
#include "storage/model/row_fetch.hpp"
#include "tests/apps/kit/seat_cluster.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdlib>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::apps::test {
namespace {

std::size_t count_released(const std::vector<shop::Item>& all, int times) {
  return static_cast<std::size_t>(std::ranges::count_if(all, [times](const auto& x) {
    return x.parts_size() == times && (times == 0 || x.parts(0).name() != "early");
  }));
}

/// While `is_on`, no entity learns that its change of a job has been performed.
struct lost_job_answers final : mark_observer {
  void reached(const mark_site&) override {}
  double buggify(const mark_site& x) override {
    if (!is_on || x.name() != "jobs: the answer to a change is lost")
      return 0;
    ++count;
    return 1;
  }

  bool is_on = true;
  int count = 0;
};

/// A seat that has scheduled its release, and has not recorded that the job is stored.
struct pending_job_change {
  pending_job_change() { REQUIRE(cluster.ask(&seats::Plan, seat_item("ann", 1'000))); }

  /// Also waits until the seat has forgotten the id of the run.
  void run_job() {
    cluster.nodes.run_for(90s);
    REQUIRE(lost.count > 0);
    REQUIRE(cluster.look("ann").parts_size() == 1);
  }

  void stop_for_two_days() {
    for (std::size_t i = 0; i < cluster.nodes.size(); ++i)
      cluster.nodes.at(i).crash(lab::crash_kind::power);
    cluster.nodes.run_for(48h);
    cluster.nodes.start();
    cluster.nodes.run_for(20s);
  }

  void write_message(const std::string& key, std::optional<storage::row> value) {
    auto what = storage::conditional_write{};
    what.effects.push_back({key, std::move(value), storage::space::outbox});
    cluster.ask_shard(router::data_write_request{
      {}, storage::key_slot("ann"), std::move(what), storage::ack_mode::quorum, 20s});
  }

  void check_single_run() {
    lost.is_on = false;
    cluster.nodes.run_for(70s); // A retry and a sweep.
    CHECK(cluster.look("ann").parts_size() == 1);
    CHECK(cluster.rows_in(storage::space::outbox, "e").empty());
    CHECK(cluster.rows_in(storage::space::app, "j").empty());
  }

  lost_job_answers lost;
  seat_cluster cluster;
};

} // namespace

TEST_CASE("timers: each takes effect once, and erased entities leave no row") {
  // TIMER_ENTITIES=100000 is the full size.
  const auto* given = std::getenv("TIMER_ENTITIES");
  const auto count = given != nullptr ? std::stoul(given) : 200UL;
  const auto retention = std::chrono::milliseconds{100'000 + count};
  auto cluster = seat_cluster{retention};
  auto& nodes = cluster.nodes;
  const auto delay_of = [](std::size_t i) {
    return static_cast<std::int64_t>(10'000 + i * 7'919 % 25'000);
  };
  cluster.kill_master(1, 2ms);
  cluster.ask_all(&seats::Hold, count, "hold", delay_of);
  cluster.kill_master(2, 12s);
  cluster.kill_master(1, 24s);
  nodes.run_for(8s);
  cluster.move_slots();
  nodes.run_for(27s);
  REQUIRE(nodes.run_until(
    2min, [&] { return cluster.kill_count == 3 && cluster.has_moved(); }));
  for (auto i = 0; i < 60 && !cluster.rows_in(storage::space::outbox, "").empty(); ++i)
    nodes.run_for(1s);
  CHECK(count_released(cluster.ask_all(&seats::Look, count, "look"), 1) == count);
  CHECK(cluster.listed_count() == count);
  const auto is_table = [](const std::string& x) {
    return x.substr(router::entity_of_row(x).size()) == "t";
  };
  CHECK(std::ranges::count_if(cluster.rows_in(storage::space::app, "e"), is_table) == 0);

  cluster.ask_all(
    &seats::Hold, count / 2, "again", [](std::size_t) { return 3'600'000; });
  cluster.kill_master(2, 2ms);
  cluster.ask_all(&seats::Forget, count, "forget");
  CHECK(cluster.listed_count() == 0);
  cluster.ask_all(&seats::Hold, count, "hold", delay_of);
  CHECK(cluster.listed_count() == 0);
  // Shards delete expired rows at a limited rate, and each entity has up to seven.
  nodes.run_for(retention + 5s + count * 3ms);
  CHECK(cluster.rows_in(storage::space::app, "e").size() == 0);
  CHECK(cluster.rows_in(storage::space::outbox, "").size() == 0);
}

TEST_CASE("timers: one that is replaced or cancelled on its way takes no effect") {
  constexpr auto count = std::size_t{120};
  auto cluster = seat_cluster{};
  auto& nodes = cluster.nodes;
  // Each is changed after two seconds, so at another step of its way.
  cluster.ask_all(&seats::Look, count, "warm");
  const auto begin = nodes.engine().now();
  cluster.ask_all(&seats::Hold, count, "hold", [](std::size_t i) {
    return 1'960 + static_cast<int>(i / 2);
  });
  nodes.run_for(begin + 2s - nodes.engine().now());
  auto released = std::vector<int>(count, -1);
  for (std::size_t i = 0; i < count; ++i)
    (cluster.client
     .*(i % 2 == 0 ? &seats::Pay : &seats::Hold))(seat_item(seat_name(i), 3'600'000), {})
      .then([&released, i](const outcome<shop::Item>& x) {
        released[i] = x ? x->parts_size() : -1;
      });
  nodes.run_for(5s);
  const auto found = cluster.ask_all(&seats::Look, count, "look");
  for (std::size_t i = 0; i < count; ++i)
    CHECK(found[i].parts_size() == released[i]);
  CHECK(count_released(found, 0) > 0);
  CHECK(count_released(found, 1) > 0);
  CHECK(cluster.rows_in(storage::space::outbox, "").size() == count / 2);
}

TEST_CASE("timers: one for another entity is sent once, unless its owner is erased") {
  auto cluster = seat_cluster{};
  for (const auto* owner : {"kept", "erased"}) {
    auto request = seat_item(owner, 8'000);
    request.add_parts()->set_name(std::string{owner} + " target");
    *request.add_parts() = request.parts(0);
    REQUIRE(cluster.ask(&seats::Remind, request));
  }
  REQUIRE(cluster.ask(&seats::Forget, seat_item("erased")));
  CHECK(!cluster.ask(&seats::Hold, failing(seat_item("failed", 1'000))));
  CHECK(cluster.look("kept target").parts().empty());
  cluster.kill_master(1, 7'990ms);
  cluster.nodes.run_for(25s);
  CHECK(cluster.look("kept target").parts_size() == 2);
  CHECK(cluster.look("erased target").parts().empty());
  CHECK(cluster.look("failed").parts().empty());
}

TEST_CASE("timers: the jobs of an entity change if and only if its method succeeds") {
  auto cluster = seat_cluster{};
  const auto plan = [&](const shop::Item& x) { return cluster.ask(&seats::Plan, x); };
  const auto unplan = [&](const shop::Item& x) { return cluster.ask(&seats::Unplan, x); };
  CHECK(!plan(failing(seat_item("failed", 500))));
  for (const auto* name : {"ann 1", "kept", "removed late", "replaced", "erased"})
    REQUIRE(plan(seat_item(name, 10'000)));
  REQUIRE(plan(seat_item("removed at once", 10'000)));
  CHECK(unplan(seat_item("removed at once"))->count() == 1);
  CHECK(unplan(seat_item("removed at once"))->count() == 0);
  REQUIRE(plan(seat_item("replaced", 9'000)));
  cluster.nodes.run_for(1s);
  CHECK(!unplan(failing(seat_item("kept"))));
  CHECK(unplan(seat_item("removed late"))->count() == 1);
  CHECK(unplan(seat_item("unknown"))->count() == 0);
  REQUIRE(cluster.ask(&seats::Forget, seat_item("erased", 1)));
  REQUIRE(plan(seat_item("overdue", 1)));
  cluster.nodes.run_for(1s);
  cluster.kill_master(1);
  cluster.kill_master(2, 1ms);
  cluster.nodes.run_for(30s);
  CHECK(cluster.kill_count == 2);
  for (const auto* name : {"ann 1", "kept", "replaced", "overdue"})
    CHECK_MESSAGE(cluster.look(name).parts_size() == 1, std::string{name});
  for (const auto* name : {"failed", "removed at once", "removed late", "erased"})
    CHECK_MESSAGE(cluster.look(name).parts_size() == 0, std::string{name});
  CHECK(cluster.listed_count() == 4);
}

TEST_CASE_FIXTURE(
  pending_job_change, "timers: a job runs once, although its change outlives its row") {
  run_job();
  stop_for_two_days();
  CHECK(cluster.rows_in(storage::space::outbox, "j").empty());
  REQUIRE(cluster.rows_in(storage::space::outbox, "e").size() == 1);
  check_single_run();
}

TEST_CASE_FIXTURE(
  pending_job_change, "timers: a job runs, although its change is two days late") {
  REQUIRE(lost.count == 0);
  stop_for_two_days();
  check_single_run();
}

TEST_CASE_FIXTURE(
  pending_job_change,
  "timers: a job runs once, although its change is set aside and retried") {
  run_job();
  auto request = router::data_read_request{};
  request.in = storage::key_slot("ann");
  request.keys = cluster.rows_in(storage::space::outbox, "e");
  request.what = storage::row_fetch{storage::space::outbox};
  request.time_left = 20s;
  REQUIRE(request.keys.size() == 1);
  const auto message = storage::decode_rows(cluster.ask_shard(request).reply);
  REQUIRE(message);
  write_message(request.keys.front(), std::nullopt);
  stop_for_two_days();
  REQUIRE(cluster.rows_in(storage::space::outbox, "").empty());
  const auto lost_before = lost.count;
  write_message(request.keys.front() + router::retry_mark, message->front());
  REQUIRE(cluster.nodes.run_until(30s, [&] { return lost.count > lost_before; }));
  check_single_run();
}

TEST_CASE("timers: an entity expires, and loses all rows although its node dies") {
  auto cluster = seat_cluster{};
  const auto row_count = [&] {
    return std::ranges::count_if(
      cluster.rows_in(storage::space::app, "e"), [](const auto& x) {
        return x.substr(router::entity_of_row(x).size()).starts_with('r');
      });
  };
  for (const auto* name : {"expires", "renewed", "kept"}) {
    REQUIRE(cluster.ask(&seats::Fill, seat_item(name, 1)));
    REQUIRE(cluster.ask(&seats::Lease, seat_item(name, 3'000)));
  }
  REQUIRE(cluster.ask(&seats::Lease, seat_item("renewed", 3'600'000)));
  REQUIRE(cluster.ask(&seats::Lease, seat_item("kept", 0)));
  CHECK(cluster.listed_count() == 3);

  REQUIRE(cluster.ask(&seats::Fill, seat_item("large", 6'000)));
  REQUIRE(cluster.ask(&seats::Forget, seat_item("large")));
  const auto in
    = cluster.nodes.at(0).find<const router::snapshot_cell*>()->read()->map->shard_of(
      storage::key_slot("large"));
  cluster.kill_master(in.value().value());
  CHECK(row_count() > 3);
  cluster.nodes.run_for(25s);
  CHECK(row_count() == 2);
  CHECK(cluster.listed_count() == 2);
  CHECK(cluster.look("expires").count() == 0);
  CHECK(cluster.look("renewed").count() == 1);
}

} // namespace troupe::apps::test
