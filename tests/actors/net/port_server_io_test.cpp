#include "actors/engine/asio_loop.hpp"
#include "actors/net/port_roster_io.hpp"
#include "actors/net/port_server_io.hpp"
#include "tests/support/tcp_peer.hpp"

#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include <boost/asio/read.hpp>
#include <boost/asio/write.hpp>
#include <doctest/doctest.h>

namespace troupe::actors {
namespace {

using namespace std::chrono_literals;
using troupe::test::tcp_peer;

/// Greets each client with its own letter and the number of the listener, and keeps the
/// connection until the test or the server ends it.
class greeting_protocol final : public port_protocol {
public:
  greeting_protocol(event_loop& loop, char letter) : loop_{loop}, letter_{letter} {}

  void start() override { note("start"); }

  void serve(boost::asio::ip::tcp::socket socket, std::size_t listener) override {
    note("serve");
    const auto greeting = letter_ + std::to_string(listener);
    boost::asio::write(socket, boost::asio::buffer(greeting));
    sockets_.push_back(std::move(socket));
  }

  [[nodiscard]] bool full() override { return sockets_.size() >= connections_max; }
  [[nodiscard]] duration sweep_interval() const override { return interval; }
  void sweep() override { ++sweep_count; }
  [[nodiscard]] bool has_connections() const override { return !sockets_.empty(); }
  void leave() override { note("leave"); }

  // Reports no end, as a protocol whose connections still wait for their calls.
  void close_connections() override {
    note("deadline");
    sockets_.clear();
  }

  void close() override {
    note("close");
    sockets_.clear();
    report_ended();
  }

  /// Ends the newest connection. For the thread of the test.
  void end_one() {
    loop_.run_and_settle([this] {
      sockets_.pop_back();
      report_room();
      report_ended();
    });
  }

  /// The calls so far. For the thread of the test.
  [[nodiscard]] std::string calls() {
    auto result = std::string{};
    loop_.run_and_settle([&] { result = calls_; });
    return result;
  }

  std::size_t connections_max = 100;
  duration interval{};
  std::atomic<int> sweep_count = 0;

private:
  void note(const std::string& call) {
    calls_ += call + (event_loop::current() == &loop_ ? " " : " (on another loop) ");
  }

  event_loop& loop_;
  char letter_;
  std::string calls_;
  std::vector<boost::asio::ip::tcp::socket> sockets_;
};

struct port_server_fixture {
  void start() {
    REQUIRE(!server->listen({"127.0.0.1", 0}, "test.listen"));
    server->start();
  }

  [[nodiscard]] static tcp_peer connect_to(std::uint16_t port) {
    auto result = tcp_peer::connected_to(port);
    result.give_up_after(30s);
    return result;
  }

  /// Returns a client that has received `greeting`.
  [[nodiscard]] tcp_peer greeted(const std::string& greeting) const {
    auto result = connect_to(server->where().port);
    REQUIRE(result.receive(2) == greeting);
    return result;
  }

  /// Returns when both loops have begun to drain.
  void drain(duration within) {
    server->drain(within, [this] { ++drained_count; });
    loops.of_data(0).run_and_settle([] {});
    loops.of_data(1).run_and_settle([] {});
  }

  [[nodiscard]] static bool comes_true(const std::function<bool()>& condition) {
    const auto end = std::chrono::steady_clock::now() + 30s;
    while (!condition() && std::chrono::steady_clock::now() < end)
      std::this_thread::sleep_for(1ms);
    return condition();
  }

  port_roster roster;
  event_loops loops{3, 2};
  greeting_protocol first{loops.of_data(0), 'a'};
  greeting_protocol second{loops.of_data(1), 'b'};
  std::atomic<int> drained_count = 0;
  std::optional<port_server> server{std::in_place, loops.of_data(0), first, logger{}};
};

TEST_CASE_FIXTURE(port_server_fixture, "port_server: loops get connections in turn") {
  server->add_loop(loops.of_data(1), second);
  start();
  const auto one = greeted("a0");
  const auto two = greeted("b0");
  const auto three = greeted("a0");
  server.reset();
  CHECK(first.calls() == "start serve serve close ");
  CHECK(second.calls() == "start serve close ");
  CHECK(two.receive_all().empty());
}

TEST_CASE_FIXTURE(port_server_fixture, "port_server: the roster hears of new clients") {
  start();
  server->enlist(&roster, {});
  auto wake_count = std::atomic<int>{0};
  roster.watch_arrivals("127.0.0.2", [&] { ++wake_count; });
  const auto elsewhere = greeted("a0");
  CHECK(roster.take_arrivals().empty());

  roster.watch_arrivals("127.0.0.1", [&] { ++wake_count; });
  const auto one = greeted("a0");
  const auto two = greeted("a0");
  CHECK(wake_count.load() == 1);
  const auto all = roster.take_arrivals();
  REQUIRE(all.size() == 2);
  CHECK(all[0].port == server->where().port);
  CHECK(all[0].client.host == "127.0.0.1");
  CHECK(all[0].client.port != all[1].client.port);
  const auto three = greeted("a0");
  CHECK(wake_count.load() == 2);
}

TEST_CASE_FIXTURE(port_server_fixture, "port_server: a connection tells its listener") {
  REQUIRE(!server->listen({"127.0.0.1", 0}, "test.listen"));
  const auto port = server->where().port;
  REQUIRE(!server->listen({"127.0.0.2", port}, "test.second_listen"));
  server->start();
  CHECK(server->where().host == "127.0.0.1");
  auto context = boost::asio::io_context{};
  auto client = boost::asio::ip::tcp::socket{context};
  client.connect({boost::asio::ip::make_address("127.0.0.2"), port});
  auto greeting = std::string(2, ' ');
  boost::asio::async_read(client, boost::asio::buffer(greeting), [](auto...) {});
  context.run_for(30s);
  CHECK(greeting == "a1");
}

TEST_CASE_FIXTURE(port_server_fixture, "port_server: errors name the setting") {
  const auto name = server->listen({"localhost", 0}, "test.listen");
  CHECK(
    render(name) == "invalid_argument: test.listen: 'localhost' is not an IP address");
  const auto other = tcp_peer{};
  const auto taken = address{"127.0.0.1", other.listen(1)};
  CHECK(
    render(server->listen(taken, "test.listen"))
    == "in_use: cannot listen on " + to_string(taken)
         + ": Address already in use; stop the other process, or choose another test.listen");
  server.reset();
  CHECK(first.calls() == "close ");
}

TEST_CASE_FIXTURE(
  port_server_fixture, "port_server: clients wait while the protocol is full") {
  first.connections_max = 1;
  start();
  const auto served = greeted("a0");
  const auto waiting = connect_to(server->where().port);
  CHECK(first.calls() == "start serve ");
  first.end_one();
  CHECK(waiting.receive(2) == "a0");
}

TEST_CASE_FIXTURE(
  port_server_fixture, "port_server: only a protocol with an interval is swept") {
  second.interval = 1ms;
  server->add_loop(loops.of_data(1), second);
  start();
  CHECK(comes_true([this] { return second.sweep_count >= 3; }));
  CHECK(first.sweep_count.load() == 0);
}

TEST_CASE_FIXTURE(
  port_server_fixture, "port_server: a drain without connections ends at once") {
  start();
  drain(1h);
  CHECK(drained_count.load() == 1);
  CHECK_FALSE(tcp_peer{}.connect(server->where().port));
}

TEST_CASE_FIXTURE(
  port_server_fixture,
  "port_server: a drain ends with the last connection of all loops") {
  server->add_loop(loops.of_data(1), second);
  start();
  const auto one = greeted("a0");
  const auto two = greeted("b0");
  const auto three = greeted("a0");
  drain(1h);
  second.end_one();
  first.end_one();
  CHECK(drained_count.load() == 0);
  first.end_one();
  CHECK(drained_count.load() == 1);
  CHECK(second.calls() == "start serve leave ");
}

TEST_CASE_FIXTURE(
  port_server_fixture, "port_server: the deadline of a drain closes what is left") {
  start();
  const auto client = greeted("a0");
  drain(10ms);
  CHECK(client.receive_all().empty());
  CHECK(comes_true([this] { return drained_count > 0; }));
  server.reset();
  CHECK(drained_count.load() == 1);
  CHECK(first.calls() == "start serve leave deadline close ");
}

TEST_CASE_FIXTURE(port_server_fixture, "port_server: its end abandons a drain") {
  start();
  const auto client = greeted("a0");
  drain(1h);
  server.reset();
  CHECK(drained_count.load() == 0);
  CHECK(first.calls() == "start serve leave close ");
}

} // namespace
} // namespace troupe::actors
