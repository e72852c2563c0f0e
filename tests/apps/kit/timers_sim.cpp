/// Timers, jobs, erasure and expiry of entities, while masters are killed and slots move.
#include "apps/kit/app_services.hpp"
#include "apps/kit/service_object.hpp"
#include "apps/lab/world/ask.hpp"
#include "apps/lab/world/node_cluster.hpp"
#include "router/calls/external_calls_actor.hpp"
#include "router/calls/temporary_codes.hpp"
#include "router/data/board.hpp"
#include "router/data/catalog_request.hpp"
#include "router/data/data_client_actor.hpp"
#include "router/entities/entity_config.hpp"
#include "router/entities/outbox_keys.hpp"
#include "storage/catalog/first_placement.hpp"
#include "storage/catalog/placement_wire.hpp"
#include "storage/model/key_slot.hpp"
#include "storage/model/row_scan.hpp"
#include "storage/shards/storage_config.hpp"
#include "tests/apps/kit/seat.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <functional>
#include <optional>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::apps::test {
namespace {

using namespace std::chrono_literals;
using seat_method
  = result<shop::Item> (shop::Seat::client::*)(const shop::Item&, const call_options&);
using seats = shop::Seat::client;

std::string seat_name(std::size_t i) { return "seat " + std::to_string(i); }

/// Three nodes with two shards. Calls are repeated with their key until they have an answer.
class seat_cluster final : public detail::caller {
public:
  explicit seat_cluster(std::chrono::milliseconds retention = 1min)
      : nodes{
        {.services =
           [](std::size_t, const service_environment& node) {
             return services_of(app{"shop"}.serve<seat>())(node);
           },
         .configure =
           [retention](config_set& x) {
             x.of<storage::storage_config>().shard_count = 2;
             x.of<router::entity_config>().retention = retention;
           },
         .failed = [](const std::string& what) { FAIL(what); }}} {
    nodes.start();
  }

  std::uint64_t call(detail::outgoing_call what, reply done) override {
    ++call_count_;
    attempt(
      {.service = std::move(what.service),
       .method = what.what->name,
       .content = std::move(what.request),
       .form = router::content_form::protobuf,
       .key
       = next_key_.empty() ? std::to_string(call_count_) : std::exchange(next_key_, {}),
       .deadline = 10s},
      done);
    return call_count_;
  }
  void cancel(std::uint64_t) override {}

  template <class T>
  outcome<T> wait(result<T> x) {
    REQUIRE(nodes.run_until(2min, [&] { return x.now() != nullptr; }));
    return std::move(x).take();
  }

  outcome<shop::Item> ask(seat_method what, const shop::Item& x) {
    return wait((client.*what)(x, {}));
  }
  shop::Item look(const std::string& name) {
    const auto found = ask(&seats::Look, seat_item(name));
    REQUIRE(found);
    return *found;
  }

  /// Calls `count` seats, 200 at a time. Calls with the same `tag` are repeats.
  std::vector<shop::Item> ask_all(
    seat_method what, std::size_t count, const std::string& tag,
    const std::function<std::int64_t(std::size_t)>& count_of = nullptr) {
    auto replies = std::vector<shop::Item>(count);
    auto ended = std::size_t{0};
    for (std::size_t i = 0; i < count; ++i) {
      REQUIRE(nodes.run_until(2min, [&] { return i - ended < 200; }));
      next_key_ = tag + " " + seat_name(i);
      (client.*what)(seat_item(seat_name(i), count_of ? count_of(i) : 0), {})
        .then([&, i](const outcome<shop::Item>& x) {
          ++ended;
          if (x)
            replies[i] = *x;
          else
            FAIL_CHECK(x.why().why);
        });
    }
    REQUIRE(nodes.run_until(2min, [&] { return ended == count; }));
    return replies;
  }

  std::size_t listed_count() {
    auto result = std::size_t{0};
    auto cursor = std::string{};
    do {
      const auto found = wait(client.keys(cursor, 1'000));
      REQUIRE(found);
      result += found->items.size();
      cursor = found->next;
    } while (!cursor.empty());
    return result;
  }

  /// The keys of the stored rows, including those that have expired.
  std::vector<std::string> rows_in(storage::space in, const std::string& prefix) {
    auto result = std::vector<std::string>{};
    for (auto from = std::optional{storage::scan_place{slot{0}}}; from;) {
      auto request = router::data_read_request{};
      request.in = from->in;
      request.what = storage::to_command(
        {.space = in,
         .prefix = prefix,
         .from = from->key,
         .without_bytes = true,
         .with_expired = true});
      request.time_left = 20s;
      const auto found = storage::decode_page(ask_shard(std::move(request)).reply);
      REQUIRE(found);
      for (const auto& x : found->rows)
        result.push_back(x.at.key);
      from = found->next;
    }
    return result;
  }

  /// Kills the master of a shard after `delay`, and starts it again five seconds later.
  void kill_master(std::uint32_t shard, duration delay = {}) {
    nodes.engine().after(delay, [this, shard] {
      for (std::size_t i = 0; i < nodes.size(); ++i)
        if (!nodes.at(i).up() || !nodes.at(i).ready())
          return kill_master(shard, 100ms);
      for (std::size_t i = 0; i < nodes.size(); ++i) {
        auto& node = nodes.at(i);
        const auto now = node.find<const router::data_board*>()->read();
        if (now->map->master_of(shard_id{shard}) != std::optional{now->self})
          continue;
        ++kill_count;
        node.crash(lab::crash_kind::process);
        nodes.engine().after(5s, [this, &node] {
          if (!ending_)
            node.boot();
        });
        return;
      }
      kill_master(shard, 100ms);
    });
  }

  /// Gives the first 4,000 slots to the second shard.
  void move_slots() {
    const auto wanted
      = with_owner(storage::initial_slots(2), {slot{0}, slot{3'999}}, shard_id{2});
    ask_shard(router::write_catalog(
      storage::catalog_put{
        storage::wanted_slots_key, encode(wanted), storage::is_anything{}},
      20s));
  }
  [[nodiscard]] bool has_moved() {
    const auto now = any_node().find<const router::data_board*>()->read();
    return now->map->shard_of(slot{0}) == shard_id{2}
           && now->map->shard_of(slot{3'999}) == shard_id{2};
  }

  seat_cluster(const seat_cluster&) = delete;
  seat_cluster& operator=(const seat_cluster&) = delete;
  ~seat_cluster() { ending_ = true; }

private:
  lab::machine& any_node() {
    for (std::size_t i = 0; i < nodes.size(); ++i)
      if (auto& x = nodes.at(++turn_ % nodes.size()); x.up() && x.ready())
        return x;
    throw std::runtime_error{"no node is ready"};
  }

  void attempt(const router::external_call& x, const reply& done) {
    const auto again = [this, x, done] {
      nodes.engine().after(100ms, [this, x, done] {
        if (!ending_)
          attempt(x, done);
      });
    };
    lab::ask<router::external_answer>(
      nodes.engine().system(), any_node().find<router::external_calls_actor>(), 60s, x,
      [done, again](const router::external_answer& answer) {
        if (!answer.why)
          done(answer.content);
        else if (router::is_temporary(code_of(answer.why)))
          again();
        else
          done(to_failure(answer.why));
      },
      [again](const error&) { again(); });
  }

  template <class Request>
  router::data_reply ask_shard(const Request& x) {
    auto result = std::optional<router::data_reply>{};
    for (auto attempts = 0; !result; ++attempts) {
      REQUIRE(attempts < 5);
      auto has_failed = false;
      lab::ask<router::data_reply>(
        nodes.engine().system(), any_node().find<router::data_client_actor>(), 60s, x,
        [&](const router::data_reply& answer) { result = answer; },
        [&](const error&) { has_failed = true; });
      REQUIRE(nodes.run_until(2min, [&] { return result || has_failed; }));
    }
    return *result;
  }

  bool ending_ = false; // Time passes while the nodes end.
  std::size_t turn_ = 0;
  std::uint64_t call_count_ = 0;
  std::string next_key_;

public:
  int kill_count = 0;
  seats client{*this};
  lab::node_cluster nodes;
};

std::size_t count_released(const std::vector<shop::Item>& all, int times) {
  return static_cast<std::size_t>(std::ranges::count_if(all, [times](const auto& x) {
    return x.parts_size() == times && (times == 0 || x.parts(0).name() != "early");
  }));
}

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
    = cluster.nodes.at(0).find<const router::data_board*>()->read()->map->shard_of(
      router::key_slot("large"));
  cluster.kill_master(in.value().value());
  CHECK(row_count() > 3);
  cluster.nodes.run_for(25s);
  CHECK(row_count() == 2);
  CHECK(cluster.listed_count() == 2);
  CHECK(cluster.look("expires").count() == 0);
  CHECK(cluster.look("renewed").count() == 1);
}

} // namespace troupe::apps::test
