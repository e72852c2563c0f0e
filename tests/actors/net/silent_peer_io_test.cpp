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

TEST_CASE("silent_peer: times beyond the range of the kernel are accepted") {
  const auto descriptor = ::socket(AF_INET, SOCK_STREAM, 0);
  CHECK(probe_idle_peer(descriptor, {.idle = 24h, .interval = 50ms}));
  ::close(descriptor);
}

} // namespace
} // namespace troupe::actors
