#include "actors/engine/asio_loop.hpp"
#include "actors/engine/system_config.hpp"
#include "cluster/keys/tls_channel.hpp"
#include "cluster/tcp/asio_transport.hpp"
#include "tests/support/tcp_peer.hpp"
#include "tests/support/transport_contract.hpp"

#include <atomic>
#include <chrono>
#include <memory>
#include <optional>
#include <string>

#include <caf/actor_system.hpp>
#include <sys/resource.h>

namespace troupe::test {

using namespace std::chrono_literals;

/// Waits for `condition` in real time. The time-out is generous for busy machines.
template <class Condition>
bool await_real(event_log& log, Condition condition) {
  auto end = std::chrono::steady_clock::now() + 30s;
  while (!condition()) {
    if (std::chrono::steady_clock::now() > end)
      return false;
    log.wait();
  }
  return true;
}

std::shared_ptr<const cluster::tls_keys> some_keys() {
  auto keys = cluster::key_ring::parse(cluster::cluster_key_line(std::string(32, 'k')));
  return std::make_shared<const cluster::tls_keys>(
    std::move(*keys), [] { return std::int64_t{0}; });
}

/// The sockets live on the loop of the actors, or on another one.
template <bool OnOtherLoop, bool Encrypted = false>
struct asio_world {
  caf::actor_system& engine() { return system; }
  actors::transport& here() { return transport; }
  actors::transport& there() { return transport; }
  static actors::address place() { return {"127.0.0.1", 0}; }
  static actors::address unknown_host() { return {"no such host", 7400}; }
  std::optional<actors::address> dead() {
    return actors::address{"127.0.0.1", hole.port()};
  }

  template <class Condition>
  bool await(event_log& log, Condition condition) {
    return await_real(log, condition);
  }

  actors::event_loops loops{1};
  actors::event_loops others{1};
  actors::system_config config{loops};
  caf::actor_system system{config};
  black_hole hole;
  actors::event_loop& loop = (OnOtherLoop ? others : loops).of_node();
  cluster::asio_transport transport{loop, {.keys = Encrypted ? some_keys() : nullptr}};
};

using one_loop = asio_world<false>;
using encrypted = asio_world<false, true>;
using two_loops = asio_world<true>;

} // namespace troupe::test

TYPE_TO_STRING_AS("asio, one loop", troupe::test::one_loop);
TYPE_TO_STRING_AS("asio, two loops", troupe::test::two_loops);
TYPE_TO_STRING_AS("asio, encrypted", troupe::test::encrypted);

namespace troupe::test {
namespace {

TROUPE_TEST_TRANSPORT(one_loop);
TROUPE_TEST_TRANSPORT(two_loops);
TROUPE_TEST_TRANSPORT(encrypted);

TEST_CASE("asio_transport: dials a host name, and IPv6 in brackets") {
  auto t = contract<one_loop>{};
  t.dial({"localhost", t.listener->where().port});
  REQUIRE(t.await([&] { return t.log->connected().size() == 1; }));
  auto v6 = t.world.transport.listen({"::1", 0}, t.recorder);
  if (!v6)
    return; // The machine has no IPv6.
  t.dial((*v6)->where());
  REQUIRE(t.await([&] { return t.log->connected().size() == 2; }));
  CHECK(t.log->connected().back().connection->peer() == to_string((*v6)->where()));
}

TEST_CASE("asio_transport: listens on a host name") {
  auto t = contract<one_loop>{};
  auto listener = t.listen({"localhost", 0});
  CHECK(listener->where().host == "localhost");
  t.dial(listener->where());
  CHECK(t.await([&] { return t.log->connected().size() == 1; }));
}

TEST_CASE("asio_transport: listening on another machine's address fails with a remedy") {
  auto t = contract<one_loop>{};
  auto result = t.world.transport.listen({"192.0.2.1", 7401}, t.recorder);
  REQUIRE(!result);
  CHECK(
    render(result.error())
    == "system: cannot listen on 192.0.2.1:7401: cannot assign requested address; choose "
       "an address of this machine");
}

TEST_CASE("asio_transport: bytes before a reset are delivered") {
  auto t = contract<one_loop>{};
  auto peer = tcp_peer::connected_to(t.listener->where().port);
  REQUIRE(t.await([&] { return t.log->accepted().size() == 1; }));
  auto end = t.log->accepted().back().connection;
  end->read(t.recorder);
  peer.reset();
  REQUIRE(t.await([&] { return t.log->end_count(end->id()) == 1; }));
  CHECK(
    render(t.log->ends().back().why)
    == "link_lost: the connection to " + end->peer()
         + " broke: connection reset by peer");
}

TEST_CASE("asio_transport: a closed connection ends although its peer does not read") {
  auto world = one_loop{};
  auto transport = cluster::asio_transport{world.loop, {.linger = 50ms}};
  auto log = std::make_shared<event_log>();
  auto recorder = world.system.spawn(make_recorder, log);
  auto listener = transport.listen({"127.0.0.1", 0}, recorder);
  REQUIRE(listener);
  auto peer = tcp_peer::connected_to((*listener)->where().port);
  REQUIRE(await_real(*log, [&] { return log->accepted().size() == 1; }));
  auto end = log->accepted().back().connection;
  log->forget_connections();
  end->write(byte_buffer(32U << 20));
  end->close();
  // The socket is closed, so the peer's bytes cause a reset.
  CHECK(await_real(*log, [&] { return !peer.send("x"); }));
  caf::anon_send_exit(recorder, caf::exit_reason::kill);
}

TEST_CASE("asio_transport: a listener without free file descriptors pauses") {
  auto world = one_loop{};
  auto told = std::atomic<int>{0};
  auto backoff = 40ms;
  auto transport = cluster::asio_transport{
    world.loop, {.accept_backoff = backoff}, [&](const error& why) {
      CHECK(sentence_of(why).find("too many open files") != std::string::npos);
      ++told;
    }};
  auto log = std::make_shared<event_log>();
  auto recorder = world.system.spawn(make_recorder, log);
  auto listener = transport.listen({"127.0.0.1", 0}, recorder);
  REQUIRE(listener);
  auto peer = tcp_peer{};
  auto before = rlimit{};
  REQUIRE(getrlimit(RLIMIT_NOFILE, &before) == 0);
  auto none = rlimit{0, before.rlim_max};
  REQUIRE(setrlimit(RLIMIT_NOFILE, &none) == 0);
  auto start = std::chrono::steady_clock::now();
  auto connected = peer.connect((*listener)->where().port);
  auto failed = await_real(*log, [&] { return transport.accept_failure_count() >= 3; });
  auto elapsed = std::chrono::steady_clock::now() - start;
  REQUIRE(setrlimit(RLIMIT_NOFILE, &before) == 0);
  CHECK(connected);
  CHECK(failed);
  CHECK(elapsed >= 2 * backoff);
  CHECK(told >= 3);
  CHECK(await_real(*log, [&] { return log->accepted().size() == 1; }));
  log->forget_connections();
  caf::anon_send_exit(recorder, caf::exit_reason::kill);
}

TEST_CASE("asio_transport: handles that outlive it have no effect") {
  auto world = one_loop{};
  auto transport = std::make_unique<cluster::asio_transport>(world.loop);
  auto log = std::make_shared<event_log>();
  auto recorder = world.system.spawn(make_recorder, log);
  auto listener = transport->listen({"127.0.0.1", 0}, recorder);
  REQUIRE(listener);
  auto peer = tcp_peer::connected_to((*listener)->where().port);
  REQUIRE(await_real(*log, [&] { return log->accepted().size() == 1; }));
  auto end = log->accepted().back().connection;
  log->forget_connections();
  end->read(recorder);
  end->write(bytes_of("last word"));
  transport.reset();
  CHECK(peer.receive_all() == "last word");
  end->write(bytes_of("nobody hears this"));
  end->read(recorder);
  CHECK(end->unsent_bytes() == 0);
  end->close();
  CHECK(log->ends().empty());
  caf::anon_send_exit(recorder, caf::exit_reason::kill);
}

TEST_CASE("asio_transport: an idle connection does not keep its reader alive") {
  auto t = contract<one_loop>{};
  auto [near, far] = t.connect();
  auto log = std::make_shared<event_log>();
  auto watch = std::weak_ptr<event_log>{log};
  auto reader = t.world.system.spawn(make_recorder, log);
  far->read(reader);
  near->write(bytes_of("x"));
  REQUIRE(t.await([&] { return !log->received().empty(); }));
  log = nullptr;
  reader = nullptr;
  CHECK(t.await([&] { return watch.expired(); }));
}

TEST_CASE("asio_transport_config: errors name the key, the value and the range") {
  CHECK(!cluster::asio_transport_config{}.validate());
  auto bad = cluster::asio_transport_config{.read_ahead_bytes = 0};
  auto sentence = sentence_of(bad.validate());
  CHECK(sentence.find("transport.read_ahead_bytes") != std::string::npos);
}

} // namespace
} // namespace troupe::test
