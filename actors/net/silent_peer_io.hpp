/// Notices that the machine at the other end of a TCP connection is gone, as after a power cut,
/// which sends neither FIN nor RST.
///
/// Keepalive probes cover only a connection without bytes in flight; with them, the kernel
/// retransmits for a quarter of an hour. TCP_USER_TIMEOUT would shorten that, but it also ends the
/// connection to a live peer that does not read (tcp(7)). So an owner that cannot wait enables
/// probes, and polls `silence_of_peer`.
#pragma once

#include "actors/base/time.hpp"

#include <chrono>
#include <cstdint>

namespace troupe::actors {

/// How long a machine may be silent while others wait for what its connection holds. TCP sends a
/// lost segment again after 0.2, 0.6, 1.4, 3 and 6.2 s, so an outage of 6 s ends nothing.
inline constexpr auto peer_silence_max = duration{std::chrono::seconds{10}};

/// The kernel ends an idle connection after `idle + count * interval` without an answer. Times are
/// rounded down to seconds, and kept within the kernel's range.
struct tcp_probes {
  duration idle = std::chrono::seconds{30};
  duration interval = std::chrono::seconds{10};
  int count = 3;

  [[nodiscard]] constexpr duration silence_max() const { return idle + count * interval; }
};

/// Enables keepalive probes, or changes their times. Returns false if the socket refuses.
[[nodiscard]] bool probe_idle_peer(int descriptor, const tcp_probes& x);

/// What the kernel knows of a connection's last segments.
struct tcp_activity {
  duration since_heard{};        ///< Since any data or acknowledgement arrived.
  duration since_sent{};         ///< Since data was sent, or sent again.
  std::uint32_t retransmits = 0; ///< Of the oldest unacknowledged segment.
  std::uint32_t probes = 0;      ///< Unanswered probes: keepalive, or of a closed window.
};

/// Returns how long the peer's kernel has been silent although it was asked repeatedly, or zero. A
/// program that is slow, is stopped, or does not read is never silent, because its kernel answers.
[[nodiscard]] duration silence_in(const tcp_activity& x);

/// Applies `silence_in` to a socket, with one system call. Zero if it is no open TCP socket.
[[nodiscard]] duration silence_of_peer(int descriptor);

/// Applies the limit of a connection's `tcp_probes` also while it has bytes in flight.
class silence_watch {
public:
  /// Whether the peer has been silent for `limit`. Call it as often as you like: it calls `measure`
  /// at most eight times in that time, and returns false otherwise.
  [[nodiscard]] bool is_gone(
    int descriptor, duration limit, time_point now,
    duration (*measure)(int) = silence_of_peer);

private:
  time_point measured_at_ = time_point::min();
};

} // namespace troupe::actors
