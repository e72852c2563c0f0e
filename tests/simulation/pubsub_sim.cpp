/// Channels between whole nodes: a subscriber gets each message once and in order, or is closed.
#include "apps/lab/world/data_connection.hpp"
#include "router/redis/scripts/script_feature.hpp"
#include "tests/router/redis/pubsub/hub_fixture.hpp"
#include "tests/simulation/node_cluster.hpp"

#include <array>
#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::test {

namespace {

using namespace std::chrono_literals;

/// Each node has a publisher with a channel of its own, and a subscriber of all channels. Faults
/// come and go. A connection ends with its node.
class channel_world {
public:
  explicit channel_world(std::uint64_t seed)
      : nodes_{
        {.seed = seed,
         .node_count = node_count,
         .services = [](std::size_t) { return std::vector<router::service_definition>{}; },
         .configure = [](config_set&) {}}},
        random_{seed} {
    nodes_.start();
  }

  /// A fault of 0.1 to 6 s, with messages before, during and after it.
  void strike() {
    const auto victim = random_() % node_count;
    const auto kind = random_() % 3;
    const auto length = duration{100ms} * static_cast<int>(1 + random_() % 60);
    auto& machine = nodes_.at(victim);
    const auto other = nodes_.at((victim + 1) % node_count).name();
    talk(1s);
    if (kind == 0) {
      nodes_.network().strike(sim::cut{machine.name(), other});
      talk(length);
      nodes_.network().strike(sim::heal{machine.name(), other});
    } else if (kind == 1) {
      machine.pause();
      talk(length);
      machine.resume();
    } else {
      clients_.at(victim).subscriber.reset();
      clients_.at(victim).publisher.reset();
      machine.crash(lab::crash_kind::process);
      talk(length);
      nodes_.start_again(victim);
    }
    talk(5s);
  }

  /// Without faults, everybody must be subscribed and have all messages.
  void check_end() {
    talk(15s);
    talk(1s, false);
    for (const auto& x : clients_)
      for (std::size_t from = 0; from < node_count; ++from)
        CHECK(x.next.at(from) == clients_.at(from).published_count);
  }

private:
  static constexpr std::size_t node_count = 3;

  struct node_clients {
    std::optional<router::test_connection> publisher;
    std::optional<router::test_connection> subscriber;
    std::uint64_t published_count = 0;
    bool is_confirmed = false;
    std::array<std::uint64_t, node_count>
      first_owed{}; // Published after the confirmation.
    std::array<std::optional<std::uint64_t>, node_count> next{};
    // A gap must be followed by the end of the connection.
    std::optional<duration> gap_at;
  };

  void talk(duration length, bool publishes = true) {
    for (const auto end = nodes_.engine().now() + length; nodes_.engine().now() < end;) {
      for (std::size_t i = 0; i < node_count; ++i)
        if (nodes_.at(i).up() && !nodes_.at(i).paused()) {
          publish(i, publishes);
          listen(i);
        }
      nodes_.run_for(20ms);
    }
    for (const auto& x : clients_)
      REQUIRE((!x.subscriber || !x.gap_at || nodes_.engine().now() - *x.gap_at < 15s));
  }

  void publish(std::size_t node, bool publishes) {
    auto& x = clients_.at(node);
    if (!x.publisher)
      x.publisher.emplace(*nodes_.at(node).find<router::redis::pubsub_hub*>());
    x.publisher->received();
    if (publishes && !x.publisher->client.is_busy())
      x.publisher->send(
        "publish " + std::to_string(node) + " " + std::to_string(x.published_count++));
  }

  void listen(std::size_t node) {
    auto& x = clients_.at(node);
    auto text = std::string{};
    if (x.subscriber) {
      text = x.subscriber->received();
    } else {
      x.subscriber.emplace(*nodes_.at(node).find<router::redis::pubsub_hub*>());
      x.is_confirmed = false;
      x.next = {};
      x.gap_at.reset();
      text = x.subscriber->send("subscribe 0 1 2");
    }
    if (x.subscriber->out.closes)
      return x.subscriber.reset();
    if (!text.empty() && !std::exchange(x.is_confirmed, true))
      for (std::size_t from = 0; from < node_count; ++from)
        x.first_owed.at(from) = clients_.at(from).published_count;
    // "message $1 CHANNEL $LENGTH NUMBER"
    constexpr auto head = std::string_view{"message $1 "};
    for (auto at = text.find(head); at != std::string::npos;
         at = text.find(head, at + 1)) {
      const auto channel = at + head.size();
      heard(
        x, static_cast<std::size_t>(text[channel] - '0'),
        std::stoull(text.substr(text.find(' ', channel + 2), 20)));
    }
  }

  void heard(node_clients& x, std::size_t from, std::uint64_t number) {
    auto& next = x.next.at(from);
    REQUIRE(number >= next.value_or(0));
    const auto owed = std::max(next.value_or(0), x.first_owed.at(from));
    if (number > owed && !x.gap_at)
      x.gap_at = nodes_.engine().now();
    next = number + 1;
  }

  node_cluster nodes_;
  random_source random_;
  std::array<node_clients, node_count> clients_; // They end before their nodes.
};

} // namespace

/// Clients of one queue, on three nodes.
struct waiting_world {
  node_cluster nodes{
    {.seed = 1,
     .node_count = 3,
     .services = [](std::size_t) { return std::vector<router::service_definition>{}; },
     .configure = [](config_set&) {}}};
  std::vector<std::shared_ptr<lab::command_pipe>> pipes;

  waiting_world() {
    nodes.start();
    nodes.run_for(30s);
  }

  /// Sends the commands at once on a new connection. The result collects their replies.
  std::shared_ptr<std::string>
  send(std::size_t node, const std::vector<std::vector<std::string>>& commands) {
    auto& to = nodes.at(node);
    pipes.push_back(std::make_shared<lab::command_pipe>(
      lab::command_pipe::environment{
        .engine = &nodes.engine(),
        .client = to.find<router::data_client_actor>(),
        .deadline = 5s,
        .connection = pipes.size() + 1,
        .scripts = to.find<router::redis::script_feature*>(),
        .hub = to.find<router::redis::pubsub_hub*>()},
      router::redis::resp_pipeline_config{}, random_source{pipes.size()}));
    auto result = std::make_shared<std::string>();
    for (const auto& x : commands) {
      pipes.back()->send(
        x, [result](const auto& y) { *result += y ? y->reply : "failed"; });
      // Unlike a port, this pipe gives each request an actor, and these run in any order.
      nodes.run_for(duration{});
    }
    nodes.run_for(500ms);
    return result;
  }
};

TEST_CASE_FIXTURE(
  waiting_world, "blocking: waiters of any node come before later commands") {
  for (std::size_t i = 0; i < 9; ++i) {
    const auto mover = send(i % 3, {{"brpoplpush", "{q}a", "{q}b", "0"}});
    const auto taker = send((i + 1) % 3, {{"blpop", "{q}b", "0"}});
    CHECK(
      *send(i / 3, {{"rpush", "{q}a", "j"}, {"del", "{q}a", "{q}b"}}) == ":1\r\n:0\r\n");
    CHECK(*mover == "$1\r\nj\r\n");
    CHECK(taker->ends_with("$1\r\nj\r\n"));
  }
}

TEST_CASE("blocking: the waiter of a node that hangs takes nothing") {
  auto prompt_count = 0;
  for (std::size_t i = 0; i < 3; ++i) {
    auto world = waiting_world{}; // The same seed gives the same master.
    const auto waiter = world.send(i, {{"blpop", "q", "0"}});
    world.nodes.at(i).pause();
    const auto writer = world.send((i + 1) % 3, {{"rpush", "q", "j"}, {"lpop", "q"}});
    const auto during_pause = *writer;
    INFO(during_pause, " and in the end ", *writer);
    const auto is_prompt = during_pause == ":1\r\n$1\r\nj\r\n";
    prompt_count += is_prompt ? 1 : 0;
    world.nodes.at(i).resume();
    world.nodes.run_for(5s);
    if (is_prompt)
      world.send(i, {{"rpush", "q", "k"}});
    CHECK(waiter->ends_with(is_prompt ? "k\r\n" : "j\r\n"));
  }
  CHECK(prompt_count == 2); // The third node is the master.
}

TEST_CASE("nodes: a subscriber gets all messages in order, or is closed") {
  const auto seed_count = number_from_environment("TROUPE_PUBSUB_SEEDS", 3);
  for (auto seed = std::uint64_t{1}; seed <= seed_count; ++seed) {
    CAPTURE(seed);
    auto world = channel_world{seed};
    for (auto i = 0; i < 4; ++i)
      world.strike();
    world.check_end();
  }
}

} // namespace troupe::test
