/// The configuration of links. `keys()` describes the settings; comments here add details
/// of the implementation.
#pragma once

#include "actors/base/address.hpp"
#include "actors/base/config_key.hpp"
#include "actors/remote/codec.hpp"

#include <chrono>
#include <cstddef>
#include <vector>

namespace troupe::cluster {

struct link_config {
  actors::address listen{"127.0.0.1", 7400};
  actors::address advertise{};
  std::chrono::milliseconds heartbeat_interval{200};
  std::chrono::milliseconds silence_max{2'000};

  /// Detects a damaged length field: the lane then receives bytes, but no complete frame.
  std::chrono::milliseconds frame_deadline{30'000};

  std::chrono::milliseconds dial_deadline{2'000};

  /// Applies to each step of the handshake.
  std::chrono::milliseconds handshake_deadline{2'000};

  /// Does not apply if membership declares the peer dead, or if the peer has restarted.
  /// The peer's actors are then reported as down at once.
  std::chrono::milliseconds down_after{1'000};

  /// Does not apply to pinned links.
  std::chrono::milliseconds idle_after{30'000};

  /// The actual pause is a random value between half of the back-off and all of it.
  std::chrono::milliseconds redial_min{50};
  std::chrono::milliseconds redial_max{1'000};

  std::chrono::milliseconds call_age_max{180'000}; ///< `leave` may take two minutes.
  std::chrono::milliseconds renewal_max{10'000};

  /// A peer can occupy at most the window and one frame of memory per lane.
  std::size_t window_control_bytes = 1U << 20;
  std::size_t window_bulk_bytes = 4U << 20;

  /// When the queue of a lane is full, requests fail with ec::busy, and other messages
  /// are dropped and counted. Senders that reserve space (`actors::claim_room`) have
  /// another queue of this size. A single message may be larger.
  std::size_t queue_bytes_max = 4U << 20;

  std::size_t frame_bytes_max = 16U << 20;
  std::size_t greeting_count_max = 256;

  [[nodiscard]] std::size_t window_bytes(actors::lane x) const {
    return x == actors::lane::control ? window_control_bytes : window_bulk_bytes;
  }

  /// The settings with their descriptions and ranges.
  [[nodiscard]] static const std::vector<config_key>& keys();

  /// Returns ec::invalid_config for the first invalid value, or none.
  [[nodiscard]] error validate() const;
};

} // namespace troupe::cluster
