#include "tests/router/front/proxy/fixture.hpp"

#include <algorithm>
#include <atomic>
#include <string>

namespace troupe::router {
namespace {

/// A client has a request in progress.
class leaving_front : public front_fixture {
public:
  leaving_front() : client{begin()}, accepted{server.accept()} { read_head(accepted); }
  ~leaving_front() { listening.reset(); }

  tcp_peer begin() {
    add("a", server.port());
    open();
    auto result = connect();
    REQUIRE(result.send(ask("/a/", "")));
    return result;
  }

  plain_server server;
  tcp_peer client;
  tcp_peer accepted;
  std::atomic<bool> is_done = false;
};

TEST_CASE_FIXTURE(leaving_front, "front departure: a busy client is told of the end") {
  REQUIRE(accepted.send("HTTP/1.1 200 OK\r\nContent-Length: 1\r\n\r\n"));
  CHECK_FALSE(says(read_head(client), "Connection: close"));
  listening->drain(timeout, [this] { is_done = true; });
  threads.front().of_node().run_and_settle([] {});
  REQUIRE(client.send(ask("/none", "")));
  REQUIRE(accepted.send("x"));
  const auto rest = client.receive_all();
  CHECK(rest.starts_with("xHTTP/1.1 404 "));
  CHECK(says(rest, "Connection: close"));
  client.half_close();
  wait_until([this] { return is_done.load(); });
}

TEST_CASE_FIXTURE(
  leaving_front, "front departure: new clients are served beside a long request") {
  listening->vacate(timeout, [this] { is_done = true; });
  threads.front().of_node().run_and_settle([] {});
  CHECK(says(exchange(ask("/none", "")), "Connection: close"));
  CHECK_FALSE(is_done);
  REQUIRE(accepted.send("HTTP/1.1 204 \r\n\r\n"));
  CHECK(says(client.receive_all(), " 204 "));
  client.half_close();
  wait_until([this] { return is_done.load(); });
}

TEST_CASE_FIXTURE(leaving_front, "front departure: the deadline ends a request") {
  listening->vacate(50ms, [this] { is_done = true; });
  wait_until([this] { return is_done.load(); });
  CHECK(client.receive_all().empty());
}

/// Each reading takes `step` milliseconds. The clock stops before the deadline of the departure.
struct stopping_clock final : actors::node_clock {
  [[nodiscard]] time_point now() const override {
    return time_point{1h} + 1ms * std::min(count += step, 2'500);
  }
  [[nodiscard]] wall_point wall_time() const override { return {}; }
  void schedule(caf::strong_actor_ptr, duration, caf::message) override {}

  std::atomic<int> step = 0;
  mutable std::atomic<int> count = 0;
};

TEST_CASE("front departure: the address does not wait for tunnels and event streams") {
  for (const auto is_tunnel : {true, false}) {
    auto clock = stopping_clock{};
    auto is_done = std::atomic<bool>{false};
    front_fixture x;
    const auto server = plain_server{};
    x.front_clock = &clock;
    x.add("a", server.port());
    x.open();
    const auto client = x.connect();
    const auto upgrade = std::string{"Connection: upgrade\r\nUpgrade: websocket\r\n"};
    REQUIRE(
      client.send(ask("/a/", is_tunnel ? upgrade : "Accept: text/event-stream\r\n")));
    const auto accepted = server.accept();
    read_head(accepted);
    REQUIRE(accepted.send(
      "HTTP/1.1 " + (is_tunnel ? "101 \r\n" + upgrade : "200 \r\n") + "\r\n"));
    read_head(client);
    x.listening->vacate(2'600ms, [&] { is_done = true; });
    clock.step = 20;
    wait_until([&] { return is_done.load(); });
    CHECK(client.receive_all().empty());
  }
}

} // namespace
} // namespace troupe::router
