#include "actors/net/silent_peer_io.hpp"

#include <algorithm>

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

namespace troupe::actors {

namespace {

// The latest attempt may still be on its way.
constexpr auto unanswered_attempts_min = std::uint32_t{2};
constexpr auto round_trip_max = duration{std::chrono::milliseconds{500}};

int probe_seconds(duration x) {
  constexpr auto kernel_max = std::int64_t{32'767};
  return static_cast<int>(std::clamp<std::int64_t>(
    std::chrono::duration_cast<std::chrono::seconds>(x).count(), 1, kernel_max));
}

} // namespace

bool probe_idle_peer(int descriptor, const tcp_probes& x) {
  const auto set = [descriptor](int level, int name, int value) {
    return ::setsockopt(descriptor, level, name, &value, sizeof(value)) == 0;
  };
  return set(IPPROTO_TCP, TCP_KEEPIDLE, probe_seconds(x.idle))
         && set(IPPROTO_TCP, TCP_KEEPINTVL, probe_seconds(x.interval))
         && set(IPPROTO_TCP, TCP_KEEPCNT, x.count) && set(SOL_SOCKET, SO_KEEPALIVE, 1);
}

duration silence_in(const tcp_activity& x) {
  // A peer that lacks memory drops the data, but answers each retransmission.
  const auto ignores_data = x.retransmits >= unanswered_attempts_min
                            && x.since_sent >= round_trip_max
                            && x.since_heard > x.since_sent;
  return ignores_data || x.probes >= unanswered_attempts_min ? x.since_heard : duration{};
}

duration silence_of_peer(int descriptor) {
  using std::chrono::milliseconds;
  auto info = tcp_info{};
  auto size = socklen_t{sizeof(info)};
  if (::getsockopt(descriptor, IPPROTO_TCP, TCP_INFO, &info, &size) != 0)
    return {};
  return silence_in(
    {.since_heard
     = milliseconds{std::min(info.tcpi_last_ack_recv, info.tcpi_last_data_recv)},
     .since_sent = milliseconds{info.tcpi_last_data_sent},
     .retransmits = info.tcpi_retransmits,
     .probes = info.tcpi_probes});
}

bool silence_watch::is_gone(
  int descriptor, duration limit, time_point now, duration (*measure)(int)) {
  if (now < measured_at_ + limit / 8)
    return false;
  measured_at_ = now;
  return measure(descriptor) >= limit;
}

} // namespace troupe::actors
