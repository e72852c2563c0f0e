#include "tests/router/front/proxy/fixture.hpp"

#include <atomic>
#include <mutex>
#include <set>

namespace troupe::router {
using namespace troupe::router::front;

namespace {

struct four_threads : front_fixture {
  four_threads() { thread_count = 4; }

  [[nodiscard]] std::uint64_t responses(const std::string& status) const {
    return metrics.counted("troupe_router_front_responses_total", {{"status", status}});
  }
};

constexpr auto last_response
  = std::string_view{"HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: 0\r\n\r\n"};

TEST_CASE_FIXTURE(four_threads, "front threads: each of them serves clients") {
  auto mutex = std::mutex{};
  auto seen = std::set<actors::event_loop*>{};
  callbacks.call = [&](const front::call&, const http_responder& respond) {
    const auto lock = std::lock_guard{mutex};
    seen.insert(actors::event_loop::current());
    respond({200, "text/plain", "", {}});
  };
  rules.routes.emplace_back().service = "a";
  open();
  for (auto i = 0; i < 200; ++i) // A thread gets none with a chance of 1 in 10^24.
    CHECK(says(exchange(ask("/b")), " 200 "));
  listening.reset();
  const auto all = host().loops;
  CHECK(seen == std::set(all.begin(), all.end()));
}

TEST_CASE_FIXTURE(four_threads, "front threads: a second front cannot share the port") {
  open();
  const auto second = proxy_port::open(
    {.listen = listening->where()}, *check_rules(rules), host(), metrics, 1);
  REQUIRE_FALSE(second);
  CHECK(code_of(second.error()) == ec::in_use);
  CHECK(says(exchange(ask("/")), " 404 "));
}

TEST_CASE_FIXTURE(four_threads, "front threads: round robin has one rotation") {
  add("a", start_server("one"));
  add("a", start_server("two"));
  rules.groups["a"].servers[0].weight = 2;
  open();
  for (auto round = 0; round < 20; ++round) {
    auto count = 0;
    for (auto i = 0; i < 3; ++i)
      count += says(exchange(ask("/a/")), "one/a/") ? 1 : 0;
    CHECK(count == 2);
  }
}

TEST_CASE_FIXTURE(
  four_threads, "front threads: one failure takes a server down for all") {
  auto news = std::vector<server_health_news>{};
  callbacks.health_changed = [&](const server_health_news& x) { news.push_back(x); };
  add("a", 1); // Nobody listens there.
  add("a", start_server("two"));
  rules.groups["a"].servers[0].fail_timeout = 1h;
  open();
  for (auto i = 0; i < 40; ++i)
    CHECK(says(exchange(ask("/a/")), "two/a/"));
  CHECK(listening->servers()[0].failed == 1);
  listening.reset();
  REQUIRE(news.size() == 1);
  CHECK(news[0].server == "127.0.0.1:1");
  CHECK(news[0].cause == "cannot connect: Connection refused");
}

TEST_CASE_FIXTURE(four_threads, "front threads: requests_max and queue_max count all") {
  const auto server = plain_server{};
  add("a", server.port());
  auto& group = rules.groups["a"];
  group.servers[0].requests_max = 1;
  group.queue_max = 9;
  group.queue_deadline = timeout;
  group.read_deadline = timeout;
  open();
  auto clients = std::vector<tcp_peer>{};
  while (clients.size() < 12)
    REQUIRE(clients.emplace_back(connect()).send(ask("/a/")));
  wait_until([&] { return responses("5xx") == 2; });
  for (auto i = 0; i < 10; ++i) {
    const auto accepted = server.accept();
    read_head(accepted);
    CHECK(listening->servers()[0].active == 1);
    REQUIRE(accepted.send(last_response));
  }
  const auto is_answered
    = [](const tcp_peer& x) { return says(x.receive_all(), " 200 "); };
  CHECK(std::ranges::count_if(clients, is_answered) == 10);
}

TEST_CASE_FIXTURE(four_threads, "front threads: a request waits no longer than allowed") {
  const auto server = plain_server{};
  add("a", server.port());
  rules.groups["a"].servers[0].requests_max = 1;
  rules.groups["a"].queue_deadline = 1ms;
  rules.groups["a"].read_deadline = timeout;
  open();
  const auto first = connect();
  REQUIRE(first.send(ask("/a/")));
  const auto accepted = server.accept();
  for (auto i = 0; i < 3; ++i)
    CHECK(says(exchange(ask("/a/")), " 503 "));
}

TEST_CASE_FIXTURE(four_threads, "front threads: only one of them probes") {
  const auto marker = plain_server{};
  const auto server = plain_server{};
  add("a", server.port());
  add("b", marker.port());
  for (auto& [name, group] : rules.groups) {
    group.probe = probe_kind::http;
    group.probe_interval = name == "a" ? 1h : 100ms;
    group.probe_deadline = timeout;
  }
  open();
  const auto probed = server.accept();
  CHECK(read_head(probed).starts_with("GET / "));
  for (auto i = 0; i < 5; ++i) // More than the first probes of all threads.
    read_head(marker.accept());
  const auto client = connect();
  REQUIRE(client.send(ask("/a/next")));
  CHECK(read_head(server.accept()).starts_with("GET /a/next "));
}

TEST_CASE_FIXTURE(
  four_threads, "front threads: a client replaces an idle one of any thread") {
  open({.connections_max = 1, .idle_max = 1h});
  auto clients = std::vector<tcp_peer>{};
  for (std::size_t i = 0; i < 3; ++i) {
    REQUIRE(clients.emplace_back(connect()).send(ask("/", "")));
    CHECK(says(read_head(clients.back()), " 404 "));
    if (i > 0)
      CHECK_FALSE(says(clients[i - 1].receive_all(), "HTTP/1.1"));
  }
}

TEST_CASE_FIXTURE(four_threads, "front threads: rules change while all of them work") {
  add("a", start_server("one"));
  add("a", start_server("two"));
  auto& group = rules.groups["a"];
  group.queue_deadline = timeout;
  group.connect_deadline = timeout;
  for (auto& x : group.servers)
    x.requests_max = 1;
  open();
  auto answered = std::atomic<int>{0};
  auto ended = std::atomic<int>{0};
  auto clients = std::vector<std::jthread>{};
  while (clients.size() < 6)
    clients.emplace_back([&] {
      for (auto i = 0; i < 50; ++i, ++ended)
        answered += says(exchange(ask("/a/")), " 200 ") ? 1 : 0;
    });
  for (auto i = 1U; i <= 5; ++i) {
    wait_until([&] { return ended >= static_cast<int>(i) * 50; });
    group.servers[0].weight = i + 1;
    listening->change(*check_rules(rules));
  }
  clients.clear();
  CHECK(answered == 300);
}

TEST_CASE_FIXTURE(four_threads, "front threads: a drain ends with the last request") {
  const auto server = plain_server{};
  add("a", server.port());
  open({.more_listen = {{"127.0.0.1", 0}}});
  const auto client = tcp_peer::connected_to(listening->where(1).port);
  client.give_up_after(timeout);
  REQUIRE(client.send(ask("/a/", "")));
  const auto accepted = server.accept();
  read_head(accepted);
  auto is_drained = std::atomic<bool>{false};
  listening->drain(timeout, [&] { is_drained = true; });
  for (const auto& x : threads)
    x.of_node().run_and_settle([] {});
  CHECK_FALSE(is_drained);
  REQUIRE(accepted.send(last_response));
  CHECK(says(client.receive_all(), " 200 "));
  wait_until([&] { return is_drained.load(); });
}

TEST_CASE_FIXTURE(front_fixture, "proxy_port: heads that nginx accepts are passed on") {
  const auto server = plain_server{};
  add("a", server.port());
  open();
  auto fields = std::string{};
  for (auto i = 0; i < 900; ++i)
    fields += "X-" + std::to_string(i) + ": " + std::string(20, 'x') + "\r\n";
  const auto client = connect();
  REQUIRE(client.send(ask("/a/", fields)));
  CHECK(says(read_head(server.accept()), fields));
}

} // namespace
} // namespace troupe::router
