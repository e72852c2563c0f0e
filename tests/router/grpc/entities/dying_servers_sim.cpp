/// Whole nodes, each with a simulated server for the entity notes.Pad. The third has no stream.
#include "actors/parts/alerts.hpp"
#include "apps/lab/world/ask.hpp"
#include "apps/lab/world/node_cluster.hpp"
#include "router/calls/call_errors.hpp"
#include "router/calls/external_calls_actor.hpp"
#include "router/grpc/entities/remote_entities.hpp"
#include "tests/router/grpc/entities/fake_worker.hpp"
#include "tests/router/grpc/entities/notes_proto.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdlib>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::router::test {
using namespace troupe::router::grpc;

namespace {

using namespace std::chrono_literals;

int number_in(const std::string& bytes) { return std::stoi('0' + text_of(bytes)); }

/// `Write` counts in the state and in a row. It tells the count to the entity "KEY ordered" by a
/// message, to "KEY heard" by an event, and to "KEY timed" by a timer. These count in `Copy`.
/// Only "pad 0" and "pad 1" use the row, because a turn that asks for it ends its chain.
code_v1::Effects run_pad(const code_v1::Turn& turn) {
  auto result = code_v1::Effects{};
  if (turn.method() == "Read") {
    result.set_reply(turn.state());
    return result;
  }
  const auto has_row = turn.key().starts_with("pad 0") || turn.key().starts_with("pad 1");
  if (has_row && turn.rows().empty()) {
    result.add_needs("page/count");
    return result;
  }
  // A turn that sees a mixture is outdated, so nobody may hear of this failure.
  if (has_row && turn.rows(0).value() != turn.state())
    result.mutable_failure()->set_code("row_differs");
  const auto count = std::to_string(number_in(turn.state()) + 1);
  result.set_state(note(std::string(2'000, 'x'), count)); // Worth keeping.
  result.set_reply(result.state());
  auto& row = *result.add_rows();
  row.set_name("page/count");
  row.set_value(result.state());
  if (turn.method() == "Copy") {
    if (!turn.key().ends_with("timed") && text_of(turn.request()) != count)
      result.mutable_failure()->set_code("out_of_order");
    return result;
  }
  for (const auto* to : {" ordered", " timed"}) {
    auto& message = *result.add_messages();
    message.set_method("Copy");
    message.set_request(note(turn.key() + to, count));
  }
  result.mutable_messages(1)->set_delay_ms(500);
  auto& event = *result.add_events();
  event.set_type("Note");
  event.set_content(note(turn.key() + " heard", count));
  return result;
}

struct pad_server {
  std::shared_ptr<fake_channel> channel;
  chain_runner runner{run_pad};
  bool refuses = false; // It has died, and has lost what it had then.
};

struct pad_cluster {
  explicit pad_cluster(std::uint64_t seed)
      : random{seed}, nodes{
                        {.seed = seed,
                         .services = std::bind_front(&pad_cluster::services_of, this),
                         .failed = [](const std::string& what) { FAIL(what); }}} {
    nodes.start();
    nodes.run_for(5s);
  }
  pad_cluster(const pad_cluster&) = delete;
  pad_cluster& operator=(const pad_cluster&) = delete;
  ~pad_cluster() { ending = true; }

  std::vector<service_definition>
  services_of(std::size_t index, const apps::service_environment& node) {
    auto& server = servers.at(index);
    server.channel = std::make_shared<fake_channel>();
    server.channel->offers_stream = index != 2;
    server.channel->woken
      = [this, index] { soon([this, index] { serve_stream(index); }); };
    server.channel->on_unary
      = [this, index](const code_v1::Turn& x, time_point, auto done) {
          soon([this, index, x, done] { done(serve(index, x)); });
        };
    const auto tools = entity_node_of(*node.part);
    auto made = define_remote_entities(
      {{"", "notes.Pad", ""},
       description,
       worker_over(
         server.channel, std::to_string(index), tools,
         [clock = node.context->clock] { return clock->now(); })},
      tools);
    REQUIRE(made);
    return {*made};
  }

  void soon(std::function<void()> what) {
    if (!ending)
      static_cast<void>(nodes.engine().after(1us * (random() % 3'000), std::move(what)));
  }

  expected<std::string> serve(std::size_t index, const code_v1::Turn& x) {
    ++turn_counts.at(index);
    const auto refuses = std::exchange(servers.at(index).refuses, dead.contains(index));
    if (dead.contains(index)) {
      ++lost_count;
      return fail(refuses ? ec::unreachable : ec::link_lost, "the connection is reset");
    }
    return run_pad(x).SerializeAsString();
  }

  void serve_stream(std::size_t index) {
    auto& [channel, runner, refuses] = servers.at(index);
    refuses = refuses && dead.contains(index);
    if (!refuses)
      channel->receive();
    turn_counts.at(index) += static_cast<int>(channel->chains.size());
    if (dead.contains(index)) {
      lost_count += static_cast<int>(channel->chains.size());
      refuses = true;
      ++channel->connections;
      return channel->lose_stream();
    }
    if (random() % 20 == 0)
      runner.kept.clear();
    for (const auto& x : std::exchange(channel->chains, {})) {
      if (x.id() == 1) // A new stream.
        runner.kept.clear();
      channel->send(runner.run(x).SerializeAsString());
    }
  }

  /// Only a call with a key is repeated. All must succeed.
  void attempt(const external_call& x, const std::function<void(int)>& done) {
    const auto failed = [this, x, done](const error& why, bool is_final) {
      if (ending)
        return;
      if (!is_final && !x.key.empty())
        return static_cast<void>(
          nodes.engine().after(100ms, [this, x, done] { attempt(x, done); }));
      FAIL_CHECK("a call has failed: " << render(why) << " " << subject_of(why));
      done(0);
    };
    auto& node = nodes.at(random() % nodes.size());
    if (ending || !node.up() || !node.ready())
      return failed(fail(ec::unreachable, "the node is down"), false);
    lab::ask<external_answer>(
      nodes.engine().system(), node.find<external_calls_actor>(), 10s, x,
      [done, failed](const external_answer& answer) {
        if (answer.why)
          failed(answer.why, !is_temporary(code_of(answer.why)));
        else
          done(number_in(answer.content));
      },
      [failed](const error& why) { failed(why, false); });
  }

  void call(
    const std::string& method, const std::string& name,
    const std::function<void(int)>& done) {
    ++begun;
    attempt(
      {.service = "notes.Pad",
       .request = {.method = method, .content = note(name), .deadline = 5s},
       .key = has_keys ? std::to_string(begun) : ""},
      [this, done](int count) {
        ++ended;
        done(count);
      });
  }

  /// The last calls are still under way afterwards.
  void write(int count) {
    for (auto i = 0; i < count; ++i) {
      REQUIRE(nodes.run_until(2min, [&] { return begun - ended < 8; }));
      const auto name = "pad " + std::to_string(random() % 4);
      call("Write", name, [this, name](int x) { CHECK(replies[name].insert(x).second); });
    }
  }

  void settle() {
    REQUIRE(nodes.run_until(2min, [&] { return begun == ended; }));
  }

  void check_counts() {
    dead.clear();
    settle();
    nodes.run_for(45s); // Longer than a pause of the outbox.
    for (const auto& each : replies)
      for (const auto* end : {"", " ordered", " heard", " timed"})
        call(
          "Read", each.first + end,
          [name = each.first + end, wanted = std::ssize(each.second)](int x) {
            CHECK_MESSAGE(x == wanted, name);
          });
    settle();
  }

  std::shared_ptr<const service_description> description = describe_pad(
    "Copy(Note) returns (Note);",
    "Copy(Note) returns (Note) { option (troupe.options.event) = true; }");
  random_source random;
  std::array<pad_server, 3> servers;
  std::set<std::size_t> dead; // Servers.
  std::array<int, 3> turn_counts{};
  int lost_count = 0;
  bool has_keys = false;
  bool ending = false; // Time passes while the nodes end.
  int begun = 0;
  int ended = 0;
  std::map<std::string, std::set<int>> replies;
  lab::node_cluster nodes;
};

} // namespace

TEST_CASE("remote entities: no call fails when one server dies") {
  auto cluster = pad_cluster{1};
  for (std::size_t i = 0; i < 3; ++i) {
    cluster.write(20);
    cluster.dead = {i};
    cluster.write(20);
    cluster.check_counts();
  }
  CHECK(cluster.lost_count > 0);
  const auto& [first, second, unary] = cluster.servers;
  CHECK(first.runner.hit_count + second.runner.hit_count > 0);
  CHECK(first.runner.miss_count + second.runner.miss_count > 0);
  CHECK(first.runner.ahead_count + second.runner.ahead_count > 0);
}

TEST_CASE(
  "remote entities: calls, messages and timers count once while servers and nodes die") {
  const auto* wanted = std::getenv("TROUPE_TURNS_SEEDS");
  for (auto seed = 1UL; seed <= (wanted != nullptr ? std::stoul(wanted) : 2); ++seed) {
    CAPTURE(seed);
    auto cluster = pad_cluster{seed};
    cluster.has_keys = true;
    for (std::size_t i = 0; i < 3; ++i) {
      cluster.write(25);
      cluster.dead = {cluster.random() % 3};
      cluster.write(25);
      cluster.nodes.at(i).crash(lab::crash_kind::process);
      cluster.write(25);
      cluster.dead = {0, 1, 2};
      cluster.nodes.start_again(i);
      cluster.dead.clear();
    }
    cluster.check_counts();
    CHECK(cluster.lost_count > 0);
  }
}

TEST_CASE("remote entities: a server that would misread the state gets no turn") {
  auto cluster = pad_cluster{1};
  cluster.description = describe_pad("string text", "double text");
  auto& node = cluster.nodes.at(0);
  node.crash(lab::crash_kind::process);
  cluster.nodes.run_for(10s);
  cluster.nodes.start_again(0);
  cluster.nodes.run_for(10s);
  cluster.write(20);
  cluster.check_counts();
  CHECK(cluster.turn_counts[0] == 0);
  REQUIRE(node.up());
  const auto alerts = node.find<std::shared_ptr<parts::alerts>>()->list();
  CHECK(std::ranges::count(alerts, "notes.Pad at 0", &parts::alert::subject) == 1);
}

} // namespace troupe::router::test
