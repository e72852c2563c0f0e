/// A simulated cluster with the entity `seat`.
#pragma once

#include "apps/kit/app_services.hpp"
#include "apps/kit/service_object.hpp"
#include "apps/lab/world/ask.hpp"
#include "apps/lab/world/node_cluster.hpp"
#include "router/actors/entities/config.hpp"
#include "router/calls/call_errors.hpp"
#include "router/calls/external_calls_actor.hpp"
#include "router/data/catalog_request.hpp"
#include "router/data/data_client_actor.hpp"
#include "router/data/snapshot_cell.hpp"
#include "storage/catalog/genesis.hpp"
#include "storage/catalog/placement_wire.hpp"
#include "storage/model/key_slot.hpp"
#include "storage/model/row_scan.hpp"
#include "storage/shards/storage_config.hpp"
#include "tests/apps/kit/seat.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::apps::test {

using namespace std::chrono_literals;
using seat_method
  = result<shop::Item> (shop::Seat::client::*)(const shop::Item&, const call_options&);
using seats = shop::Seat::client;

inline std::string seat_name(std::size_t i) { return "seat " + std::to_string(i); }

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
       .request
       = {.method = what.what->name, .content = std::move(what.request), .deadline = 10s},
       .key
       = next_key_.empty() ? std::to_string(call_count_) : std::exchange(next_key_, {})},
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
      const auto found = storage::decode_page(ask_shard(request).reply);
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
        const auto now = node.find<const router::snapshot_cell*>()->read();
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
      storage::wanted_slots_key,
      storage::catalog_put{
        storage::wanted_slots_key, encode(wanted), storage::is_anything{}},
      20s));
  }
  [[nodiscard]] bool has_moved() {
    const auto now = any_node().find<const router::snapshot_cell*>()->read();
    return now->map->shard_of(slot{0}) == shard_id{2}
           && now->map->shard_of(slot{3'999}) == shard_id{2};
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

  bool ending_ = false; // Time passes while the nodes end.
  std::size_t turn_ = 0;
  std::uint64_t call_count_ = 0;
  std::string next_key_;

public:
  int kill_count = 0;
  seats client{*this};
  lab::node_cluster nodes;
};

} // namespace troupe::apps::test
