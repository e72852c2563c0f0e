#include "actors/net/silent_peer_io.hpp"

#include <doctest/doctest.h>
#include <sys/socket.h>
#include <unistd.h>

namespace troupe::actors {
namespace {

using namespace std::chrono_literals;

TEST_CASE("silent_peer: ignored retransmissions or probes are silence") {
  CHECK(silence_in({.since_heard = 9s, .since_sent = 3s, .retransmits = 5}) == 9s);
  CHECK(silence_in({.since_heard = 9s, .since_sent = 1h, .probes = 2}) == 9s);
}

TEST_CASE("silent_peer: a peer that was not asked, or only just now, is not silent") {
  CHECK(silence_in({.since_heard = 1h, .since_sent = 1h}) == 0s);
  CHECK(silence_in({.since_heard = 1h, .since_sent = 1s, .retransmits = 1}) == 0s);
  CHECK(silence_in({.since_heard = 1min, .since_sent = 1h, .probes = 1}) == 0s);
}

TEST_CASE("silent_peer: a peer that answers each retransmission is not silent") {
  CHECK(silence_in({.since_heard = 12s, .since_sent = 12'001ms, .retransmits = 6}) == 0s);
  CHECK(silence_in({.since_heard = 25s, .since_sent = 1ms, .retransmits = 7}) == 0s);
}

TEST_CASE("silent_peer: a watch applies the limit of the probes, and measures seldom") {
  const auto limit = tcp_probes{}.silence_max();
  REQUIRE(limit == 60s);
  const auto begin = time_point{1h};
  const auto as_seconds = [](int x) { return duration{std::chrono::seconds{x}}; };
  auto watch = silence_watch{};
  CHECK_FALSE(watch.is_gone(59, limit, begin, as_seconds));
  CHECK_FALSE(watch.is_gone(66, limit, begin + 7s, as_seconds));
  CHECK(watch.is_gone(67, limit, begin + 8s, as_seconds));
  CHECK_FALSE(watch.is_gone(0, limit, begin + 1h, as_seconds));
}

TEST_CASE("silent_peer: times beyond the range of the kernel are accepted") {
  const auto descriptor = ::socket(AF_INET, SOCK_STREAM, 0);
  CHECK(probe_idle_peer(descriptor, {.idle = 24h, .interval = 50ms}));
  ::close(descriptor);
}

} // namespace
} // namespace troupe::actors
