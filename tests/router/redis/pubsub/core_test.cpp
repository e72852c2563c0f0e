#include "actors/base/random.hpp"
#include "router/redis/pubsub/core.hpp"
#include "router/redis/pubsub/event_flags.hpp"
#include "router/redis/pubsub/waiting_lines.hpp"
#include "router/redis/values/pattern.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <functional>
#include <map>
#include <optional>
#include <string>

#include <doctest/doctest.h>

namespace troupe::router {

using namespace troupe::router::redis;

namespace {

using namespace std::chrono_literals;

pubsub_topic channel_named(std::string name) {
  return {topic_kind::channel, 0, std::move(name)};
}

/// Three cores, and the packets between them. Clients have numbers that are unique among all.
struct core_network {
  static constexpr std::size_t node_count = 3;

  pubsub_config config;
  time_point now{};
  std::array<std::optional<pubsub_core>, node_count> cores;
  std::array<std::uint64_t, node_count> lives{1, 1, 1};
  std::function<bool(std::size_t from, std::size_t to)> drops
    = [](auto, auto) { return false; };
  std::size_t packet_count = 0;
  pubsub_core::output out;

  explicit core_network(const pubsub_config& settings = {}) : config{settings} {
    for (std::size_t i = 0; i < node_count; ++i)
      start(i);
  }

  static node_id id_of(std::size_t node) { return node_id{uuid{0, node + 1}}; }
  pubsub_core& at(std::size_t node) { return *cores.at(node); }

  void start(std::size_t node) {
    cores.at(node).emplace(config, id_of(node), incarnation{lives.at(node)});
    for (std::size_t i = 0; i < node_count; ++i)
      at(node).member_is_present(id_of(i), incarnation{lives.at(i)}, now, out);
  }

  /// The others are not told.
  void restart(std::size_t node) {
    ++lives.at(node);
    start(node);
  }

  void cut_off(std::size_t node) {
    drops = [node](auto from, auto to) { return from == node || to == node; };
  }
  void heal() {
    drops = [](auto, auto) { return false; };
  }

  void settle() {
    while (std::ranges::any_of(cores, [this](auto& x) { return x->wake_at() <= now; }))
      for (std::size_t from = 0; from < node_count; ++from)
        for (const auto& x : at(from).tick(now, out)) {
          const auto to = std::size_t{x.to.value().value().back()} - 1;
          ++packet_count;
          if (!drops(from, to))
            at(to).received(id_of(from), x.what, now, out);
        }
  }

  void advance(duration by) {
    settle();
    for (const auto end = now + by; now < end;) {
      now += 50ms;
      settle();
    }
  }

  void subscribe(std::size_t node, std::uint64_t who, const pubsub_topic& to) {
    REQUIRE(at(node).subscribe(listener_id{who}, {&to, 1}).empty());
    at(node).confirm(listener_id{who}, now, out);
  }

  void subscribed(std::size_t node, std::uint64_t who, const pubsub_topic& to) {
    subscribe(node, who, to);
    settle();
    REQUIRE(take(who, pubsub_signal::confirmed));
  }

  std::int64_t publish(std::size_t node, const std::string& channel, std::string text) {
    return at(node).publish(
      std::make_shared<const pubsub_message>(
        pubsub_message{channel_named(channel), std::move(text)}),
      now, out);
  }

  void wait(std::size_t node, std::uint64_t who, const std::string& line = "list") {
    wait_at(
      node, who, to_string(place_in_line{static_cast<std::int64_t>(who), 0, 1, line}));
  }

  void wait_at(std::size_t node, std::uint64_t who, const std::string& line) {
    const auto topic = pubsub_topic{topic_kind::key, 0, "k", line};
    at(node).wait(listener_id{who}, {&topic, 1}, who);
    at(node).confirm(listener_id{who}, now, out);
    settle();
    REQUIRE(take(who, pubsub_signal::confirmed));
  }

  void change_key(std::size_t master) {
    at(master).take({note_kind::ready, 0, "k"}, now, out);
  }

  /// Node 0 is the master.
  void evaluate(const std::vector<note>& all) {
    auto notes = std::string{};
    for (const auto& x : all)
      put_note(notes, x);
    at(0).evaluated(slot{0}, notes);
    settle();
  }

  void add(event_class type = event_class::list, std::string_view event = "rpush") {
    evaluate(
      {{note_kind::touched, 0, "k", event, type}, {note_kind::ready, 0, "k", {}, type}});
  }

  void serve(std::uint64_t who) {
    evaluate({{note_kind::served, 0, "k", std::to_string(who)}});
  }

  bool is_held() { return at(0).waiting().must_wait({slot{0}, 0, "k"}); }

  bool take(std::uint64_t who, pubsub_signal x) {
    return std::erase(out.signals, std::pair{listener_id{who}, x}) > 0;
  }

  /// "channel=text channel=text"
  [[nodiscard]] std::string heard_by(std::uint64_t who) const {
    auto result = std::string{};
    for (const auto& x : out.deliveries)
      if (x.to == listener_id{who})
        result += (result.empty() ? "" : " ") + x.what->to.name + "=" + x.what->text;
    return result;
  }

  [[nodiscard]] bool is_idle() const {
    return std::ranges::all_of(
      cores, [](const auto& x) { return x->wake_at() == time_point::max(); });
  }
};

TEST_CASE_FIXTURE(core_network, "pubsub_core: sends nothing while nobody uses it") {
  change_key(0);
  advance(1min);
  CHECK(packet_count == 0);
  CHECK(is_idle());
}

TEST_CASE_FIXTURE(core_network, "pubsub_core: has no timer once all is acknowledged") {
  subscribed(0, 1, channel_named("a"));
  publish(1, "a", "x");
  settle();
  CHECK(is_idle());
}

TEST_CASE_FIXTURE(
  core_network, "pubsub_core: waits until earlier messages have arrived") {
  subscribed(2, 1, channel_named("a"));
  auto source = std::size_t{0};
  SUBCASE("of this node") {}
  SUBCASE("of another node") { source = 1; }
  drops = [source](auto from, auto to) { return from == source && to == 2; };
  publish(source, "a", "x");
  at(0).await_delivery(listener_id{9}, source != 0, now, out);
  advance(1s);
  CHECK_FALSE(take(9, pubsub_signal::confirmed));
  heal();
  advance(900ms);
  CHECK(heard_by(1) == "a=x");
  CHECK(take(9, pubsub_signal::confirmed));
  CHECK(is_idle());
}

TEST_CASE_FIXTURE(
  core_network, "pubsub_core: nodes that wait for each other's messages go on") {
  for (std::size_t node = 0; node < node_count; ++node)
    at(node).await_delivery(listener_id{node + 1}, true, now, out);
  settle();
  for (std::size_t node = 0; node < node_count; ++node)
    CHECK(take(node + 1, pubsub_signal::confirmed));
  CHECK(is_idle());
}

TEST_CASE_FIXTURE(
  core_network, "pubsub_core: waits only once for the messages of a silent node") {
  subscribed(0, 1, channel_named("a"));
  cut_off(2);
  at(0).await_delivery(listener_id{8}, true, now, out);
  advance(config.confirm_deadline);
  CHECK(take(8, pubsub_signal::confirmed));
  at(0).await_delivery(listener_id{9}, true, now, out);
  settle();
  CHECK(take(9, pubsub_signal::confirmed));
}

TEST_CASE_FIXTURE(
  core_network, "pubsub_core: a restart ends the wait for a node's messages") {
  subscribed(0, 1, channel_named("a"));
  restart(1);
  at(0).await_delivery(listener_id{9}, true, now, out);
  settle();
  CHECK(take(9, pubsub_signal::confirmed));
}

TEST_CASE_FIXTURE(core_network, "pubsub_core: confirms only when all nodes know") {
  cut_off(2);
  subscribe(0, 1, channel_named("a"));
  advance(1s);
  CHECK_FALSE(take(1, pubsub_signal::confirmed));
  heal();
  advance(900ms);
  CHECK(take(1, pubsub_signal::confirmed));
  CHECK(publish(2, "a", "x") == 1);
  settle();
  CHECK(heard_by(1) == "a=x");
}

TEST_CASE_FIXTURE(
  core_network, "pubsub_core: counts channels and patterns of all nodes") {
  subscribed(0, 1, channel_named("ab"));
  subscribed(1, 2, channel_named("ab"));
  subscribed(1, 3, {topic_kind::pattern, 0, "a*"});
  subscribed(2, 4, {topic_kind::pattern, 1, "*"});
  subscribed(2, 5, {topic_kind::shard_channel, 0, "ab"});
  CHECK(publish(2, "ab", "1") == 3);
  CHECK(publish(2, "ac", "2") == 1);
  settle();
  CHECK(heard_by(1) == "ab=1");
  CHECK(heard_by(3) == "ab=1 ac=2");
  CHECK(heard_by(4) + heard_by(5) == "");
  at(1).close(listener_id{2}, out);
  settle();
  CHECK(at(2).interests().client_count(channel_named("ab")) == 1);
}

TEST_CASE_FIXTURE(
  core_network, "pubsub_core: waits only once for a node that never answers") {
  cut_off(2);
  subscribe(0, 1, channel_named("a"));
  advance(config.confirm_deadline);
  CHECK(take(1, pubsub_signal::confirmed));
  CHECK(is_idle());
  advance(1min);
  subscribed(0, 2, channel_named("b"));
  CHECK(at(0).await_room(listener_id{3}, now));
}

TEST_CASE(
  "pubsub_core: keeps the order and loses nothing when a third of the packets is lost") {
  auto net = core_network{{.confirm_deadline = 1min}};
  net.subscribed(0, 1, channel_named("a"));
  auto random = random_source{7};
  net.drops = [&](auto, auto) { return random() % 3 == 0; };
  auto wanted = std::string{};
  for (auto i = 0; i < 300; ++i) {
    net.publish(1, "a", std::to_string(i));
    wanted += (i == 0 ? "a=" : " a=") + std::to_string(i);
    net.advance(50ms);
  }
  net.heal();
  net.advance(3s);
  CHECK(net.heard_by(1) == wanted);
  CHECK_FALSE(net.take(1, pubsub_signal::lost));
}

TEST_CASE_FIXTURE(core_network, "pubsub_core: closes subscribers when a link ends") {
  subscribed(0, 1, channel_named("a"));
  wait(0, 2);
  at(0).link_is_down(id_of(1), incarnation{1}, now, out);
  CHECK(take(1, pubsub_signal::lost));
  CHECK_FALSE(take(2, pubsub_signal::lost));
}

TEST_CASE_FIXTURE(
  core_network, "pubsub_core: keeps subscribers when a node leaves in order") {
  subscribed(0, 1, channel_named("a"));
  subscribed(1, 2, channel_named("a"));
  at(0).leaves(id_of(1));
  at(0).member_is_gone(id_of(1), incarnation{1}, now, out);
  CHECK_FALSE(take(1, pubsub_signal::lost));
  CHECK(publish(0, "a", "x") == 1);
}

TEST_CASE("pubsub_core: keeps subscribers after a loss if the setting says so") {
  auto net = core_network{{.close_on_loss = false}};
  net.subscribed(0, 1, channel_named("a"));
  net.at(0).link_is_down(core_network::id_of(1), incarnation{1}, net.now, net.out);
  CHECK_FALSE(net.take(1, pubsub_signal::lost));
}

TEST_CASE_FIXTURE(
  core_network, "pubsub_core: reports what a node has published while cut off") {
  subscribed(0, 1, channel_named("a"));
  cut_off(1);
  at(0).link_is_down(id_of(1), incarnation{1}, now, out);
  subscribed(0, 2, channel_named("b"));
  CHECK(publish(1, "b", "missed") == 0);
  heal();
  at(0).link_is_up(id_of(1), now);
  advance(3s);
  CHECK(take(2, pubsub_signal::lost));
  CHECK(publish(1, "b", "x") == 1);
}

TEST_CASE_FIXTURE(
  core_network, "pubsub_core: closes who was confirmed without a slow node") {
  subscribed(0, 1, channel_named("a"));
  cut_off(1);
  subscribe(0, 2, channel_named("b"));
  advance(config.confirm_deadline);
  CHECK(take(2, pubsub_signal::confirmed));
  heal();
  advance(3s);
  CHECK(take(2, pubsub_signal::lost));
  CHECK_FALSE(take(1, pubsub_signal::lost));
}

TEST_CASE_FIXTURE(
  core_network, "pubsub_core: a restarted node reaches earlier subscriptions") {
  subscribed(0, 1, channel_named("a"));
  subscribed(1, 2, channel_named("a"));
  restart(1);
  publish(1, "a", "early"); // As from a transaction, which cannot wait.
  CHECK_FALSE(at(1).await_room(listener_id{3}, now));
  settle();
  CHECK(take(3, pubsub_signal::confirmed));
  CHECK(heard_by(1) == "a=early");
  CHECK(take(1, pubsub_signal::lost)); // The earlier process may have had messages.
  CHECK(publish(0, "a", "x") == 1);
}

TEST_CASE_FIXTURE(
  core_network, "pubsub_core: the first subscriber of a restarted node stays") {
  publish(0, "a", "before");
  settle();
  restart(1);
  subscribed(1, 1, channel_named("a"));
  publish(0, "a", "x");
  advance(3s);
  CHECK(heard_by(1) == "a=x");
  CHECK_FALSE(take(1, pubsub_signal::lost));
}

TEST_CASE(
  "pubsub_core: a full queue delays publishers, and then closes those who miss a message") {
  auto net = core_network{{.queue_max = kib(64)}};
  net.subscribed(0, 1, channel_named("a"));
  net.subscribed(0, 2, channel_named("b"));
  net.subscribed(1, 3, channel_named("c"));
  net.publish(1, "a", std::string(40'000, 'x'));
  CHECK_FALSE(net.at(1).await_room(listener_id{9}, net.now));
  net.publish(1, "a", std::string(40'000, 'x'));
  net.publish(1, "a", "dropped");
  net.settle();
  CHECK(net.take(9, pubsub_signal::confirmed));
  CHECK(net.out.dropped_count == 1);
  CHECK(net.take(1, pubsub_signal::lost));
  CHECK_FALSE(net.take(2, pubsub_signal::lost));
}

TEST_CASE("pubsub_core: the lines of a monitor displace no message") {
  auto net = core_network{{.queue_max = kib(64)}};
  net.subscribed(0, 1, monitor_topic(2));
  net.subscribed(0, 2, channel_named("a"));
  CHECK(net.at(1).interests().monitored_sets() == 0b100);
  for (auto i = 0; i < 3; ++i)
    net.at(1).show(2, std::string(40'000, 'x'), net.out);
  net.publish(1, "a", "x");
  net.settle();
  CHECK(net.take(1, pubsub_signal::lost));
  CHECK(net.heard_by(2) == "a=x");
}

TEST_CASE_FIXTURE(
  core_network, "pubsub_core: a large table arrives before the confirmation") {
  auto topics = std::vector<pubsub_topic>{};
  for (auto i = 0; i < 200; ++i)
    topics.push_back(channel_named(std::to_string(i) + std::string(10'000, 'x')));
  REQUIRE(at(0).subscribe(listener_id{1}, topics).empty());
  subscribed(0, 2, channel_named("z"));
  CHECK(at(1).interests().list(topic_kind::channel, 0).size() == 201);
}

TEST_CASE_FIXTURE(
  core_network, "pubsub_core: a slow pattern closes only its own subscribers") {
  subscribed(0, 1, {topic_kind::pattern, 0, "*" + std::string(2'000, 'a') + "b*"});
  subscribed(0, 2, {topic_kind::pattern, 0, "a*"});
  CHECK(publish(1, std::string(10'000, 'a'), "x") == 1);
  settle();
  CHECK(take(1, pubsub_signal::lost));
  CHECK_FALSE(take(2, pubsub_signal::lost));
}

TEST_CASE("interest_table: skips no pattern that matches") {
  auto random = random_source{3};
  const auto draw = [&] {
    constexpr auto letters = std::string_view{"ab)+*?[]\\\xff"};
    auto result = std::string(random() % 5, ' ');
    std::ranges::generate(result, [&] { return letters[random() % letters.size()]; });
    return result;
  };
  auto table = interest_table{};
  for (auto i = 0; i < 2'000; ++i)
    table.set({}, {topic_kind::pattern, 0, draw()}, {1, 0});
  const auto patterns = table.list(topic_kind::pattern, 0);
  for (auto i = 0; i < 300; ++i) {
    const auto channel = draw();
    auto steps_left = pattern_steps_max;
    CHECK(
      std::ssize(table.matches(channel_named(channel), steps_left))
      == std::ranges::count_if(
        patterns, [&](const auto& x) { return matches_pattern(x.of.name, channel); }));
  }
}

TEST_CASE("pubsub_core: refuses all of a subscription that exceeds a limit") {
  auto net
    = core_network{{.subscriptions_max = 3, .patterns_max = 1, .names_max = kib(1)}};
  const auto refusal = [&](const std::vector<pubsub_topic>& x) {
    return std::string{net.at(0).subscribe(listener_id{1}, x)};
  };
  const auto a = channel_named("a");
  CHECK(
    refusal({{topic_kind::pattern, 0, "a"}, {topic_kind::pattern, 0, "b"}})
    == "pubsub.patterns_max");
  CHECK(refusal({channel_named(std::string(2'000, 'x'))}) == "pubsub.names_max");
  CHECK(
    refusal({a, channel_named("b"), channel_named("c"), channel_named("d")})
    == "pubsub.subscriptions_max");
  CHECK(refusal({a, a, a, a}) == "");
  CHECK(net.at(0).subscription_count() == 1);
}

TEST_CASE_FIXTURE(
  core_network, "pubsub_core: a dropped note closes only its subscribers") {
  subscribed(0, 1, channel_named("a"));
  subscribed(0, 2, channel_named("b"));
  at(1).drop({note_kind::message, 0, "a", "x"}, now, out);
  settle();
  CHECK(take(1, pubsub_signal::lost));
  CHECK_FALSE(take(2, pubsub_signal::lost));
}

TEST_CASE_FIXTURE(
  core_network, "pubsub_core: notifies with the flags and numbers of a set") {
  subscribed(0, 1, {topic_kind::pattern, 1, "*"});
  at(0).set_events({1, *parse_event_flags("KEx"), 5});
  at(0).set_events({1, 0, 4});
  settle();
  CHECK(at(2).wanted_events() == static_cast<std::uint16_t>(event_class::expired));
  at(2).take({note_kind::event, 19, "k", "expired", event_class::expired}, now, out);
  at(2).take({note_kind::event, 19, "k", "set", event_class::string}, now, out);
  at(2).take({note_kind::event, 3, "k", "expired", event_class::expired}, now, out);
  settle();
  CHECK(heard_by(1) == "__keyspace@3__:k=expired __keyevent@3__:expired=k");
}

TEST_CASE_FIXTURE(core_network, "pubsub_core: gives turns in the order of waiting") {
  wait(1, 2);
  wait(0, 3);
  wait(2, 1);
  wait(2, 4);
  add();
  for (std::uint64_t who = 1; who <= 4; ++who) {
    CHECK(take(who, pubsub_signal::woken));
    CHECK(out.signals.empty());
    CHECK(is_held());
    serve(who);
  }
  CHECK_FALSE(is_held());
  CHECK(is_idle());
}

TEST_CASE_FIXTURE(
  core_network, "pubsub_core: passes on the turn of a client that is gone") {
  wait(1, 1);
  wait(2, 2);
  add();
  CHECK_FALSE(take(2, pubsub_signal::woken));
  SUBCASE("it closes") { at(1).close(listener_id{1}, out); }
  SUBCASE("its node ends") {
    cut_off(1);
    at(0).link_is_down(id_of(1), incarnation{1}, now, out);
  }
  settle();
  CHECK(take(2, pubsub_signal::woken));
}

TEST_CASE_FIXTURE(
  core_network, "pubsub_core: a node that hangs costs one turn deadline") {
  for (std::uint64_t who = 1; who <= 9; ++who)
    wait(who < 9 ? 1 : 2, who);
  cut_off(1);
  add();
  advance(config.turn_deadline - 50ms);
  CHECK_FALSE(take(9, pubsub_signal::woken));
  advance(50ms);
  CHECK(take(9, pubsub_signal::woken));
  serve(9);
  add();
  CHECK_FALSE(is_held());
  CHECK(out.missed_turn_count == 1);
  heal();
  advance(2s);
  CHECK(take(8, pubsub_signal::woken));
}

TEST_CASE_FIXTURE(
  core_network, "pubsub_core: gives turns to all readers, and to one of each group") {
  wait(0, 1, "stream");
  wait(1, 2, "stream");
  wait(1, 3, "group a");
  wait(2, 4, "group b");
  wait(2, 5, "group a");
  wait(2, 6, "list");
  add(event_class::stream, "xadd");
  for (std::uint64_t who = 1; who <= 4; ++who)
    CHECK(take(who, pubsub_signal::woken));
  CHECK(out.signals.empty());
}

TEST_CASE_FIXTURE(
  core_network, "pubsub_core: a commit wakes the clients that get no turns") {
  wait(1, 1, "*");
  wait_at(1, 2, "list"); // As release 0.3 does.
  wait(2, 3);
  change_key(0);
  settle();
  CHECK(take(1, pubsub_signal::look));
  CHECK(take(2, pubsub_signal::look));
  CHECK(out.signals.empty());
}

TEST_CASE_FIXTURE(
  core_network, "pubsub_core: a master without turns wakes one client after the other") {
  wait(1, 1);
  wait(1, 2);
  for (const auto& x : at(0).waiting().addresses_of(0))
    at(0).tell_blocked(x, {}, out);
  settle();
  CHECK(take(1, pubsub_signal::look));
  CHECK(out.signals.empty());
  at(1).end_wait(listener_id{1}, out);
  CHECK(take(2, pubsub_signal::look));
}

} // namespace

} // namespace troupe::router
