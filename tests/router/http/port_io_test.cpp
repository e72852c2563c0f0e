#include "actors/engine/asio_loop.hpp"
#include "actors/engine/system_config.hpp"
#include "router/http/handler_io.hpp"
#include "router/http/port_io.hpp"
#include "tests/support/tcp_peer.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <fstream>
#include <future>
#include <memory>
#include <sstream>
#include <string>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

#include <caf/actor_system.hpp>
#include <doctest/doctest.h>

namespace troupe::router {
namespace {

using namespace std::chrono_literals;
using troupe::test::tcp_peer;

constexpr auto body_bytes_max = std::size_t{100'000};
constexpr auto large_bytes = std::size_t{32} << 20; // More than sockets buffer.

/// A port that answers /health, echoes what is sent to /echo, and does so a little later
/// for /later. /large has a large answer.
class http_port_fixture {
public:
  void open(http_client_limits limits = {}) {
    auto opened = http_port::open(
      {"127.0.0.1", 0}, "http.listen", limits, {&loops.of_node(), &clock, {}}, service);
    REQUIRE(opened);
    listening = std::move(*opened);
  }

  [[nodiscard]] tcp_peer connect() const {
    auto result = tcp_peer::connected_to(listening->where().port);
    result.give_up_after(30s);
    return result;
  }

  /// All that the port says to `request`, up to the end of the connection.
  [[nodiscard]] std::string exchange(std::string_view request) const {
    auto peer = connect();
    REQUIRE(peer.send(request));
    return peer.receive_all();
  }

  actors::event_loops loops;
  actors::system_config engine_config{loops};
  caf::actor_system engine{engine_config};
  actors::boottime_clock clock{engine};
  http_handler_service service{
    loops.of_node(), body_bytes_max,
    [this](const http_request& x, const http_responder& respond) {
      if (x.is_too_large)
        respond({413, "text/plain", "too large\n", {}});
      else if (x.path == "/health")
        respond({200, "text/plain", "well\n", {}});
      else if (x.path == "/echo")
        respond({200, "text/plain", x.body, {{"X-Query", x.query}}});
      else if (x.path == "/large")
        respond({200, "text/plain", std::string(large_bytes, 'x'), {}});
      else if (x.path == "/later")
        later = std::jthread{[respond, body = x.body] {
          respond({200, "text/plain", body, {}});
        }};
      else
        respond({404, "text/plain", "no\n", {}});
    }};
  std::unique_ptr<http_port> listening;
  std::jthread later;
};

bool has_status(const std::string& answer, std::string_view status) {
  return answer.starts_with("HTTP/1.1 " + std::string{status});
}

bool has(const std::string& answer, std::string_view text) {
  return answer.find(text) != std::string::npos;
}

std::string get(const std::string& path) {
  return "GET " + path + " HTTP/1.1\r\nHost: n1\r\n\r\n";
}

std::string last_get(const std::string& path) {
  return "GET " + path + " HTTP/1.1\r\nHost: n1\r\nConnection: close\r\n\r\n";
}

TEST_CASE_FIXTURE(
  http_port_fixture, "http_port: a path is answered, its query left out") {
  open();
  const auto answer = exchange(last_get("/health?verbose=1"));
  CHECK(has_status(answer, "200"));
  CHECK(answer.ends_with("\r\n\r\nwell\n"));
  CHECK(has_status(exchange(last_get("/")), "404"));
}

TEST_CASE_FIXTURE(http_port_fixture, "http_port: HEAD gets the header alone") {
  open();
  const auto answer
    = exchange("HEAD /health HTTP/1.1\r\nHost: n1\r\nConnection: close\r\n\r\n");
  CHECK(has_status(answer, "200"));
  CHECK(has(answer, "Content-Length: 5"));
  CHECK(answer.ends_with("\r\n\r\n"));
}

TEST_CASE_FIXTURE(
  http_port_fixture, "http_port: a HEAD that is refused gets the header alone") {
  open();
  for (const auto* request :
       {"HEAD /health HTTP/1.1\r\n\r\n", "HEAD /health HTTP/1.1\r\nno colon\r\n\r\n"}) {
    CAPTURE(request);
    const auto answer = exchange(request);
    CHECK(has_status(answer, "4"));
    CHECK(has(answer, "Content-Length: "));
    CHECK(answer.ends_with("\r\n\r\n"));
  }
}

TEST_CASE_FIXTURE(
  http_port_fixture, "http_port: requests of one connection are pipelined") {
  open();
  const auto answer = exchange(get("/health") + get("/") + last_get("/health"));
  CHECK(has_status(answer, "200"));
  CHECK(has(answer, "well\nHTTP/1.1 404"));
  CHECK(has(answer, "no\nHTTP/1.1 200"));
}

TEST_CASE_FIXTURE(
  http_port_fixture, "http_port: what is no request is answered with 400") {
  open();
  for (const auto* request :
       {"*1\r\n$4\r\nPING\r\n", "GET /health HTTP/9.9\r\n\r\n",
        "GET /health HTTP/1.1\r\nno colon\r\n\r\n",
        "GET /health HTTP/1.1\r\nHost: n1\r\nContent-Length: x\r\n\r\n",
        "GET /health HTTP/1.1\r\n\r\n",
        "GET /health HTTP/1.1\r\nHost: a\r\nHost: b\r\n\r\n"}) {
    CAPTURE(request);
    const auto answer = exchange(request);
    CHECK(has_status(answer, "400 Bad Request"));
    CHECK(has(answer, "Connection: close"));
    CHECK(has(answer, "malformed request: "));
  }
}

TEST_CASE_FIXTURE(http_port_fixture, "http_port: half a request and an end gets 400") {
  open();
  auto peer = connect();
  REQUIRE(peer.send("GET /health HT"));
  peer.half_close();
  CHECK(has_status(peer.receive_all(), "400"));
}

TEST_CASE_FIXTURE(
  http_port_fixture, "http_port: a body arrives whole, by length or in chunks") {
  open();
  const auto body = std::string(body_bytes_max, 'x');
  const auto head
    = std::string{"POST /echo?a=b HTTP/1.1\r\nHost: n1\r\nConnection: close\r\n"};
  const auto by_length = exchange(
    head + "Content-Length: " + std::to_string(body.size()) + "\r\n\r\n" + body);
  CHECK(has(by_length, "X-Query: a=b\r\n"));
  CHECK(by_length.ends_with("\r\n\r\n" + body));
  const auto in_chunks = exchange(
    head + "Transfer-Encoding: chunked\r\n\r\n3\r\nabc\r\n1\r\nd\r\n0\r\n\r\n");
  CHECK(in_chunks.ends_with("\r\n\r\nabcd"));
}

TEST_CASE_FIXTURE(http_port_fixture, "http_port: a larger body gets 413 and an end") {
  open();
  const auto post = std::string{"POST /echo HTTP/1.1\r\nHost: n1\r\n"};
  const auto too_much = std::to_string(body_bytes_max + 1);
  const auto told = exchange(post + "Content-Length: " + too_much + "\r\n\r\nx");
  CHECK(has_status(told, "413"));
  CHECK(has(told, "Connection: close\r\n"));
  const auto found = exchange(
    post + "Transfer-Encoding: chunked\r\n\r\n186A1\r\n"
    + std::string(body_bytes_max + 1, 'x') + "\r\n0\r\n\r\n");
  CHECK(has_status(found, "413"));
}

TEST_CASE_FIXTURE(
  http_port_fixture, "http_port: who waits for 100 Continue is told to send the body") {
  open();
  const auto peer = connect();
  const auto head
    = std::string{"POST /echo HTTP/1.1\r\nHost: n1\r\nExpect: 100-continue\r\n"};
  constexpr auto go_on = std::string_view{"HTTP/1.1 100 Continue\r\n\r\n"};
  REQUIRE(peer.send(head + "Content-Length: 2\r\n\r\n"));
  CHECK(peer.receive(go_on.size()) == go_on);
  REQUIRE(peer.send("ab"));
  CHECK(has_status(peer.receive(12), "200"));
  const auto refused = exchange(head + "Content-Length: 1000000\r\n\r\n");
  CHECK(has_status(refused, "413"));
}

TEST_CASE_FIXTURE(
  http_port_fixture, "http_port: an answer from another thread keeps its turn") {
  open();
  const auto answer = exchange(
    "POST /later HTTP/1.1\r\nHost: n1\r\nContent-Length: 4\r\n\r\nlate"
    + last_get("/health"));
  CHECK(has(answer, "lateHTTP/1.1 200 OK"));
  CHECK(answer.ends_with("well\n"));
}

TEST_CASE_FIXTURE(
  http_port_fixture,
  "http_port: a handler that throws or forgets costs only its request") {
  auto faulty = http_handler_service{
    loops.of_node(), body_bytes_max,
    [is_first
     = std::make_shared<bool>(true)](const http_request&, const http_responder&) {
      if (std::exchange(*is_first, false))
        throw std::runtime_error{"a bug"};
    }};
  const auto opened = http_port::open(
    {"127.0.0.1", 0}, "http.listen", {}, {&loops.of_node(), &clock, {}}, faulty);
  REQUIRE(opened);
  const auto ask = [&] {
    auto peer = tcp_peer::connected_to((*opened)->where().port);
    REQUIRE(peer.send("GET / HTTP/1.0\r\n\r\n"));
    return peer.receive_all();
  };
  CHECK(ask().empty());
  CHECK(has(ask(), " 502 "));
}

TEST_CASE_FIXTURE(http_port_fixture, "http_port: an answer to nobody is dropped") {
  auto responder = http_responder{};
  auto asked = std::promise<void>{};
  auto manager = http_handler_service{
    loops.of_node(), body_bytes_max, [&](const http_request&, http_responder respond) {
      responder = std::move(respond);
      asked.set_value();
    }};
  auto opened = http_port::open(
    {"127.0.0.1", 0}, "http.listen", {}, {&loops.of_node(), &clock, {}}, manager);
  REQUIRE(opened);
  const auto peer = tcp_peer::connected_to((*opened)->where().port);
  REQUIRE(peer.send(get("/")));
  asked.get_future().wait();
  opened->reset();
  responder({200, "text/plain", "late\n", {}});
  loops.of_node().run_and_settle([] {});
}

TEST_CASE_FIXTURE(
  http_port_fixture, "http_port: a client that reads slowly gets all of a response") {
  open();
  const auto peer = connect();
  auto requests = std::string{};
  const auto body = std::string(body_bytes_max, 'x');
  const auto request = "POST /echo HTTP/1.1\r\nHost: n1\r\nContent-Length: "
                       + std::to_string(body.size()) + "\r\n\r\n" + body;
  constexpr auto count = 100;
  auto sender = std::jthread{[&] {
    for (auto i = 0; i < count; ++i)
      REQUIRE(peer.send(request));
    REQUIRE(peer.send(last_get("/health")));
  }};
  std::this_thread::sleep_for(100ms); // Both directions are full by then.
  const auto answers = peer.receive_all();
  CHECK(answers.size() > count * body.size());
  CHECK(answers.ends_with("well\n"));
}

TEST_CASE_FIXTURE(
  http_port_fixture, "http_port: the last response is sent whole, however slowly") {
  open();
  const auto last = connect();
  REQUIRE(last.send(last_get("/large")));
  const auto half_closed = connect();
  REQUIRE(half_closed.send(get("/large")));
  half_closed.half_close();
  std::this_thread::sleep_for(4s); // Longer than input is discarded after a response.
  CHECK(last.receive_all().size() > large_bytes);
  CHECK(half_closed.receive_all().size() > large_bytes);
}

/// The timer that the kernel runs for a connection of this port: "02" is for keep-alive.
std::string kernel_timer(std::uint16_t port) {
  auto table = std::ifstream{"/proc/self/net/tcp"};
  auto own = std::ostringstream{};
  own << ':' << std::hex << std::uppercase << port; // Free ports have four digits.
  for (auto line = std::string{}; std::getline(table, line);) {
    auto words = std::istringstream{line};
    auto number = std::string{}, local = number, peer = number, state = number,
         queues = number, timer = number;
    words >> number >> local >> peer >> state >> queues >> timer;
    if (local.ends_with(own.str()) && state == "01")
      return timer.substr(0, 2);
  }
  return {};
}

TEST_CASE_FIXTURE(
  http_port_fixture, "http_port: the kernel checks whether silent clients exist") {
  open();
  const auto silent = connect();
  while (kernel_timer(listening->where().port) != "02")
    std::this_thread::sleep_for(1ms);
}

TEST_CASE_FIXTURE(
  http_port_fixture, "http_port: a port that drains ends idle connections") {
  open();
  const auto idle = connect();
  REQUIRE(idle.send(get("/health")));
  CHECK(has_status(idle.receive(12), "200"));
  auto drained = std::promise<void>{};
  listening->drain(30s, [&] { drained.set_value(); });
  CHECK(idle.receive_all().ends_with("well\n"));
  drained.get_future().wait();
}

TEST_CASE_FIXTURE(http_port_fixture, "http_port: a header above the limit gets 431") {
  open();
  const auto line = "X-Long: " + std::string(std::size_t{17} << 10, 'x') + "\r\n";
  const auto answer = exchange("GET /health HTTP/1.1\r\nHost: n1\r\n" + line + "\r\n");
  CHECK(has_status(answer, "431"));
}

TEST_CASE_FIXTURE(http_port_fixture, "http_port: the size of a head is limited") {
  open({.head = {.bytes_max = 1'024}});
  CHECK(has_status(exchange(last_get("/health")), "200"));
  const auto line = "X-Long: " + std::string(std::size_t{1} << 10, 'x') + "\r\n";
  const auto answer = exchange("GET /health HTTP/1.1\r\nHost: n1\r\n" + line + "\r\n");
  CHECK(has_status(answer, "431"));
}

TEST_CASE_FIXTURE(
  http_port_fixture, "http_port: who is too slow is closed, drip or not") {
  open({.connections_max = 4, .idle_max = 2s, .client_deadline = 2s});
  auto idle = connect(); // Sends before anything else takes of its time.
  REQUIRE(idle.send(get("/health")));
  auto silent = connect();
  auto half = connect();
  REQUIRE(half.send("GET /health HTTP/1.1\r\nHo"));
  CHECK(silent.receive_all().empty());
  CHECK(half.receive_all().empty());
  CHECK(has_status(idle.receive_all(), "200")); // And then its end.
  // A byte now and then does not prolong the time.
  auto drip = connect();
  const auto begun = std::chrono::steady_clock::now();
  drip.give_up_after(30s);
  while (drip.send("G") && std::chrono::steady_clock::now() - begun < 30s)
    std::this_thread::sleep_for(10ms);
  CHECK(std::chrono::steady_clock::now() - begun < 10s);
}

TEST_CASE_FIXTURE(http_port_fixture, "http_port: silent clients give way to new ones") {
  open({.connections_max = 4});
  auto silent = std::vector<tcp_peer>{};
  for (auto i = 0; i < 4; ++i)
    silent.push_back(connect());
  REQUIRE(silent.back().send("GET /health HTTP/1.1\r\nHo"));
  for (auto i = 0; i < 4; ++i)
    CHECK(has_status(exchange(last_get("/health")), "200"));
  CHECK(silent.front().receive_all().empty());
}

TEST_CASE_FIXTURE(
  http_port_fixture,
  "http_port: clients above the limit wait while all others have requests") {
  open({.connections_max = 1});
  const auto first = connect();
  REQUIRE(first.send("POST /echo HTTP/1.1\r\nHost: n1\r\nContent-Length: 2\r\n\r\na"));
  const auto second = connect();
  REQUIRE(second.send(last_get("/health")));
  second.give_up_after(2s);
  CHECK(second.receive(1).empty());
  REQUIRE(first.send("b"));
  CHECK(has_status(first.receive(12), "200"));
  second.give_up_after(30s);
  CHECK(has_status(second.receive_all(), "200"));
}

TEST_CASE_FIXTURE(
  http_port_fixture, "http_port: a new client does not cut off the answer of another") {
  open({.connections_max = 1});
  const auto first = connect();
  REQUIRE(first.send(last_get("/large")));
  const auto second = connect();
  REQUIRE(second.send(last_get("/health")));
  second.give_up_after(2s);
  CHECK(second.receive(1).empty());
  CHECK(first.receive_all().size() > large_bytes);
  second.give_up_after(30s);
  CHECK(has_status(second.receive_all(), "200"));
}

} // namespace
} // namespace troupe::router
