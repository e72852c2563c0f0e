/// Flow control of streaming RPCs, in which a provider (the server) sends numbered messages before
/// the result. The reader reports how many it has consumed (`stream_credit`), and repeats that at
/// each *beat* (heartbeat). So a lost report does no harm, and each side notices a dead peer.
#pragma once

#include "actors/base/time.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>

namespace troupe::router {

/// A provider makes the next message only while the unconsumed messages are below both limits.
inline constexpr auto stream_window_messages = std::size_t{64};
inline constexpr auto stream_window_bytes = std::size_t{256} << 10;

inline constexpr auto stream_message_bytes_max = std::size_t{4} << 20;

/// How far the sender of an upload (a request stream) may be ahead of what the provider has
/// reported as `uploaded`. The provider reports after half of this window, and at each beat.
inline constexpr auto upload_window_bytes = std::size_t{256} << 10;

/// The largest chunk of an upload: half of the smallest `link.frame_bytes_max`.
inline constexpr auto upload_part_bytes_max = std::size_t{32} << 10;

/// The overhead of each stream message in the send queue of a connection between nodes.
inline constexpr auto stream_envelope_bytes = std::size_t{128};

// Silence is counted in beats, not measured: an actor that was blocked has not read its mail yet.
inline constexpr auto stream_beat = duration{std::chrono::seconds{2}};
inline constexpr auto reader_silent_beats_max = 5U; ///< Then the reader counts as dead.
inline constexpr auto provider_silent_beats_max = 15U;

/// The reason in the error of an open stream whose time is over.
inline constexpr auto stream_deadline_reached = "the stream has reached its deadline";

/// Tells a reader when to report: after half of a window.
class stream_meter {
public:
  /// Counts a consumed message. Returns true if `count` must be reported.
  [[nodiscard]] bool consumed(std::size_t bytes) {
    ++count_;
    bytes_ += bytes;
    if (
      count_ - reported_ < stream_window_messages / 2 && bytes_ < stream_window_bytes / 2)
      return false;
    reported_ = count_;
    bytes_ = 0;
    return true;
  }

  [[nodiscard]] std::uint64_t count() const { return count_; }

private:
  std::uint64_t count_ = 0;
  std::uint64_t reported_ = 0;
  std::size_t bytes_ = 0; // Consumed since the last report.
};

} // namespace troupe::router
