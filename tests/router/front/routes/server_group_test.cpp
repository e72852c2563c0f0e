#include "router/front/routes/server_group.hpp"

#include <chrono>
#include <cstddef>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::router {
using namespace troupe::router::front;

namespace {

using namespace std::chrono_literals;
using outcome = server_group::outcome;
using refusal = server_group::refusal;

constexpr auto t0 = time_point{1h};

server_config server(std::uint32_t weight) {
  static auto port = std::uint16_t{1};
  auto result = server_config{};
  result.address = {"s", port++};
  result.weight = weight;
  result.max_fails = 2;
  return result;
}

group_config group_of(std::vector<server_config> servers) {
  auto result = group_config{};
  result.servers = std::move(servers);
  return result;
}

server_group make(const group_config& config) { return {config, 1, nullptr, t0}; }

/// The servers of the next requests, which end at once: "abab".
std::string turns(
  server_group& group, std::size_t count, time_point now = t0, std::uint64_t key = 0) {
  auto result = std::string{};
  for (; count > 0; --count) {
    auto picked = group.pick({.now = now, .key = key});
    REQUIRE(picked.why == refusal::none);
    result += static_cast<char>('a' + picked.request.server);
    group.ended(std::move(picked.request), outcome::answered, now);
  }
  return result;
}

std::size_t count_of(const std::string& text, char x) {
  return static_cast<std::size_t>(std::count(text.begin(), text.end(), x));
}

void fail_at(server_group& group, std::size_t which, time_point now) {
  auto others = std::vector<std::size_t>{};
  for (std::size_t i = 0; i < group.size(); ++i)
    if (i != which)
      others.push_back(i);
  auto picked = group.pick({.now = now, .tried = others});
  REQUIRE(picked.request.server == which);
  group.ended(std::move(picked.request), outcome::failed, now);
}

TEST_CASE("server_group: a repeated request tries no server that is down") {
  auto group = make(group_of({server(1), server(1), server(1)}));
  for (const auto which : {0U, 0U, 1U, 1U})
    fail_at(group, which, t0);
  const auto tried = std::vector{group.pick({.now = t0 + 1h}).request.server};
  CHECK(tried.front() == 0);
  CHECK(group.pick({.now = t0 + 1h, .tried = tried}).request.server == 2);
}

TEST_CASE("server_group: all strategies respect the weights") {
  for (const auto strategy :
       {group_strategy::round_robin, group_strategy::random,
        group_strategy::least_connections, group_strategy::weighted_least_connections,
        group_strategy::fair, group_strategy::two_choices, group_strategy::hash}) {
    CAPTURE(to_string(strategy));
    auto config = group_of({server(3), server(1)});
    config.strategy = strategy;
    auto group = make(config);
    auto first = std::size_t{0};
    for (auto key = std::uint64_t{0}; key < 4'000; ++key)
      first += count_of(turns(group, 1, t0, hash_of(std::to_string(key))), 'a');
    CHECK(first > 2'700);
    CHECK(first < 3'300);
  }
}

TEST_CASE("server_group: least connections counts the requests in progress") {
  auto config = group_of({server(2), server(1)});
  config.strategy = group_strategy::least_connections;
  auto group = make(config);
  auto running = std::vector<std::vector<server_request>>(2);
  for (auto i = 0; i < 9; ++i) {
    auto picked = group.pick({.now = t0}).request;
    running[picked.server].push_back(std::move(picked));
  }
  CHECK(running[0].size() == 6);
  group.ended(std::move(running[1].back()), outcome::answered, t0);
  CHECK(group.pick({.now = t0}).request.server == 1);
}

TEST_CASE("server_group: a key stays on its server unless that is down") {
  auto config = group_of({server(1), server(1), server(1)});
  config.strategy = group_strategy::hash;
  auto group = make(config);
  const auto key = hash_of("client");
  const auto own = turns(group, 1, t0, key);
  CHECK(turns(group, 9, t0, key) == std::string(9, own[0]));
  const auto index = static_cast<std::size_t>(own[0] - 'a');
  fail_at(group, index, t0);
  fail_at(group, index, t0);
  const auto other = turns(group, 1, t0, key);
  CHECK(other != own);
  CHECK(turns(group, 9, t0, key) == std::string(9, other[0]));
}

TEST_CASE("server_group: a server is avoided after max_fails, then tried once") {
  auto group = make(group_of({server(1), server(1)}));
  fail_at(group, 0, t0);
  CHECK(count_of(turns(group, 2), 'a') == 1);
  fail_at(group, 0, t0 + 1s);
  CHECK(turns(group, 3, t0 + 10s) == "bbb");
  const auto later = t0 + 11s;
  auto trial = group.pick({.now = later}).request;
  REQUIRE(trial.server == 0);
  CHECK(turns(group, 3, later) == "bbb"); // Until the trial has ended.
  group.ended(std::move(trial), outcome::answered, later);
  CHECK(count_of(turns(group, 4, later), 'a') == 2);
}

TEST_CASE("server_group: a failed trial takes no second failure") {
  auto group = make(group_of({server(1), server(1)}));
  fail_at(group, 0, t0);
  fail_at(group, 0, t0);
  fail_at(group, 0, t0 + 10s);
  CHECK(turns(group, 2, t0 + 19s) == "bb");
  CHECK(count_of(turns(group, 2, t0 + 20s), 'a') > 0);
}

TEST_CASE("server_group: failures count within fail_timeout only") {
  auto group = make(group_of({server(1), server(1)}));
  fail_at(group, 0, t0);
  fail_at(group, 0, t0 + 11s);
  CHECK(group.is_up(0));
  fail_at(group, 0, t0 + 12s);
  CHECK_FALSE(group.is_up(0));
}

TEST_CASE("server_group: what the client has cancelled is no failure") {
  auto group = make(group_of({server(1)}));
  for (auto i = 0; i < 5; ++i)
    group.ended(group.pick({.now = t0}).request, outcome::cancelled, t0);
  CHECK(group.is_up(0));
  CHECK(group.load(0).active() == 0);
}

TEST_CASE("server_group: backups serve while all others are down") {
  auto backup = server(1);
  backup.backup = true;
  auto group = make(group_of({server(1), server(1), backup}));
  CHECK(count_of(turns(group, 4), 'c') == 0);
  for (const auto which : {0, 0, 1, 1})
    fail_at(group, static_cast<std::size_t>(which), t0);
  CHECK(turns(group, 2) == "cc");
}

TEST_CASE("server_group: if all servers have failed, all are used") {
  auto group = make(group_of({server(1), server(1)}));
  for (const auto which : {0, 0, 1, 1})
    fail_at(group, static_cast<std::size_t>(which), t0);
  auto picked = group.pick({.now = t0});
  REQUIRE(picked.why == refusal::none);
  const auto first = picked.request.server;
  const auto other = group.pick({.now = t0, .tried = std::vector{first}});
  CHECK(other.request.server == 1 - first);
  CHECK(
    group.pick({.now = t0, .tried = std::vector<std::size_t>{0, 1}}).why
    == refusal::nothing);
  // An answer is all that it takes.
  group.ended(std::move(picked.request), outcome::answered, t0 + 1s);
  CHECK(group.is_up(first));
}

TEST_CASE("server_group: a server gets no more than requests_max at a time") {
  auto small = server(1);
  small.requests_max = 2;
  auto group = make(group_of({small}));
  auto one = group.pick({.now = t0});
  const auto two = group.pick({.now = t0});
  CHECK(two.why == refusal::none);
  CHECK(group.pick({.now = t0}).why == refusal::busy);
  CHECK_FALSE(group.has_room());
  group.ended(std::move(one.request), outcome::failed, t0);
  CHECK(group.has_room());
  CHECK(group.pick({.now = t0}).why == refusal::none);
}

TEST_CASE("server_group: only its own clients reach a server that drains") {
  auto draining = server(1);
  draining.state = server_state::drain;
  auto closed = server(1);
  closed.state = server_state::maint;
  auto group = make(group_of({draining, closed, server(1)}));
  CHECK(turns(group, 4) == "cccc");
  const auto server_for = [&](std::size_t bound) {
    return group.pick({.now = t0, .bound = bound}).request.server;
  };
  CHECK(server_for(0) == 0);
  CHECK(server_for(1) == 2);
}

TEST_CASE("server_group: a client leaves its server when that is down") {
  auto group = make(group_of({server(1), server(1)}));
  CHECK(group.pick({.now = t0, .bound = 0}).request.server == 0);
  fail_at(group, 0, t0);
  fail_at(group, 0, t0);
  CHECK(group.pick({.now = t0, .bound = 0}).request.server == 1);
}

TEST_CASE("server_group: a client does not leave its server to try another one") {
  auto group = make(group_of({server(1), server(1)}));
  fail_at(group, 1, t0);
  fail_at(group, 1, t0);
  CHECK(group.pick({.now = t0 + 10s, .bound = 0}).request.server == 0);
  CHECK(group.pick({.now = t0 + 10s}).request.server == 1);
}

TEST_CASE("server_group: a backup is tried only when it is needed") {
  auto backup = server(1);
  backup.backup = true;
  auto group = make(group_of({server(1), backup}));
  fail_at(group, 1, t0);
  fail_at(group, 1, t0);
  CHECK(turns(group, 3, t0 + 10s) == "aaa");
  fail_at(group, 0, t0 + 11s);
  fail_at(group, 0, t0 + 11s);
  CHECK(turns(group, 3, t0 + 11s) == "bbb");
}

TEST_CASE("server_group: probes decide about a server that is probed") {
  auto config = group_of({server(1), server(1)});
  config.probe = probe_kind::tcp;
  auto group = make(config);
  CHECK_FALSE(group.probed(0, false, t0));
  CHECK_FALSE(group.probed(0, true, t0)); // They must fail in a row.
  CHECK_FALSE(group.probed(0, false, t0));
  CHECK_FALSE(group.probed(0, false, t0));
  CHECK(group.probed(0, false, t0));
  CHECK(turns(group, 4, t0 + 1h) == "bbbb");
  group.probed(0, true, t0);
  CHECK_FALSE(group.is_up(0));
  group.probed(0, true, t0);
  CHECK(group.is_up(0));
}

TEST_CASE("server_group: a server that is back starts slowly") {
  auto slow = server(1);
  slow.slow_start = 100s;
  auto group = make(group_of({slow, server(1)}));
  CHECK(count_of(turns(group, 100), 'a') == 50);
  fail_at(group, 0, t0);
  fail_at(group, 0, t0);
  CHECK(turns(group, 1, t0 + 10s) == "a");
  const auto begin = count_of(turns(group, 1'000, t0 + 20s), 'a');
  CHECK(begin > 20);
  CHECK(begin < 130);
  CHECK(count_of(turns(group, 100, t0 + 110s), 'a') == 50);
}

TEST_CASE("server_group: a new configuration keeps what is known of its servers") {
  auto config = group_of({server(1), server(1)});
  auto former = make(config);
  fail_at(former, 1, t0);
  fail_at(former, 1, t0);
  auto running = former.pick({.now = t0}).request;
  std::swap(config.servers[0], config.servers[1]);
  config.servers.push_back(server(1));
  auto group = server_group{config, 1, &former, t0};
  CHECK_FALSE(group.is_up(0));
  CHECK(group.is_up(1));
  CHECK(group.load(1).active() == 1);
  former.ended(std::move(running), outcome::answered, t0);
  CHECK(group.load(1).active() == 0);
}

TEST_CASE("server_group: requests of a former configuration exclude no server") {
  auto config = group_of({server(1), server(1)});
  config.servers[0].max_fails = 1;
  // The request fails, or it has taken all the room.
  for (const auto requests_max : {0U, 1U}) {
    CAPTURE(requests_max);
    auto former = make(config);
    auto running = former.pick({.now = t0, .bound = 0}).request;
    auto changed = config;
    changed.servers[0].requests_max = requests_max;
    auto group = server_group{changed, 1, &former, t0};
    former.retire();
    former.ended(std::move(running), outcome::failed, t0);
    CHECK(group.is_up(0));
    if (requests_max > 0)
      group.refresh();
    CHECK(count_of(turns(group, 4), 'a') == 2);
  }
}

TEST_CASE("sticky_clients: a cookie names the server, but not its address") {
  auto config = group_of({server(1), server(1)});
  config.sticky_cookie = "route";
  config.sticky_for = 1h;
  const auto sticky = sticky_clients{config};
  auto field = std::string{};
  sticky.append_cookie(1, true, field);
  CHECK(field.ends_with("; Path=/; HttpOnly; SameSite=Lax; Max-Age=3600; Secure\r\n"));
  const auto cookie = field.substr(12, field.find(';') - 12);
  CHECK(cookie.find(config.servers[1].address.host + ":") == std::string::npos);
  const auto server_for = [&](const std::string& value) {
    const auto text = "GET / HTTP/1.1\r\nHost: a\r\nCookie: " + value + "\r\n\r\n";
    auto head = request_head{};
    REQUIRE(parse_request(text, {}, head).is == head_result::state::complete);
    return sticky.server_of(head);
  };
  CHECK(server_for("a=b; " + cookie) == 1);
  CHECK(server_for("route=x") == std::nullopt);
  CHECK(server_for("x" + cookie) == std::nullopt);
}

TEST_CASE("server_group: a fail_timeout of 0 keeps a server up") {
  auto config = group_of({server(1), server(1)});
  config.servers[0].fail_timeout = 0s;
  auto group = make(config);
  for (auto i = 0; i < 3; ++i)
    fail_at(group, 0, t0);
  CHECK(group.is_up(0));
}

TEST_CASE(
  "server_group: an unusable server gets no request, even if all others are down") {
  auto config = group_of({server(1), server(1)});
  config.servers[0].is_unusable = true;
  auto group = make(config);
  fail_at(group, 1, t0);
  fail_at(group, 1, t0);
  CHECK(turns(group, 4) == "bbbb");
  CHECK(group.pick({.now = t0, .bound = 0}).request.server == 1);
}

TEST_CASE("server_group: a server with a new address begins as up") {
  auto config = group_of({server(1), server(1)});
  auto former = make(config);
  fail_at(former, 0, t0);
  fail_at(former, 0, t0);
  CHECK_FALSE(server_group(config, 1, &former, t0).is_up(0));
  config.servers[0].ip = "10.0.0.2";
  CHECK(server_group(config, 1, &former, t0).is_up(0));
}

bool any_room(std::optional<std::size_t>) { return true; }
bool no_room(std::optional<std::size_t>) { return false; }

TEST_CASE("waiting_requests: only requests whose server has room get a turn") {
  auto all = waiting_requests{};
  CHECK(all.add(0) > 0);
  CHECK(all.add(0, 1) > 0);
  const auto bound = all.add(0, 2);
  const auto has_room = [](std::optional<std::size_t> server) { return server == 2; };
  REQUIRE(all.begin_round());
  CHECK(all.next_turn(has_room).value().ticket == bound);
  CHECK(all.is_in_round());
  CHECK_FALSE(all.next_turn(has_room));
  CHECK_FALSE(all.is_in_round());
}

TEST_CASE("waiting_requests: turns go to the oldest request of any thread") {
  auto all = waiting_requests{};
  CHECK_FALSE(all.begin_round());
  const auto bound = all.add(3);
  const auto second = all.add(0);
  const auto third = all.add(3);
  REQUIRE(all.begin_round());
  const auto first_turn = all.next_turn(any_room).value();
  CHECK(first_turn.ticket == bound); // It finds no server, and stays.
  CHECK(first_turn.thread == 3);
  CHECK(all.next_turn(any_room).value().ticket == second);
  all.remove(second);
  CHECK_FALSE(all.next_turn(no_room));
  REQUIRE(all.begin_round());
  CHECK(all.next_turn(any_room).value().ticket == bound);
  CHECK(all.next_turn(any_room).value().ticket == third);
  CHECK_FALSE(all.next_turn(any_room));
}

TEST_CASE("waiting_requests: room that comes during a round repeats the round once") {
  auto all = waiting_requests{};
  const auto only = all.add(0);
  REQUIRE(all.begin_round());
  CHECK(all.next_turn(any_room).value().ticket == only);
  CHECK_FALSE(all.begin_round());
  CHECK_FALSE(all.begin_round());
  CHECK(all.next_turn(any_room).value().ticket == only);
  CHECK_FALSE(all.next_turn(any_room));
}

} // namespace
} // namespace troupe::router
