/// The settings of *links*, which carry messages between this node and its peers. A link has two
/// connections (*lanes*): control for small, urgent messages, and bulk for the rest.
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
  actors::address advertise{}; ///< The address that peers dial. Empty: `listen`.
  std::chrono::milliseconds heartbeat_interval{200};
  std::chrono::milliseconds silence_max{2'000}; ///< A lane silent for longer breaks.

  /// Time limit for one frame to arrive. Detects a damaged length field.
  std::chrono::milliseconds frame_deadline{30'000};

  std::chrono::milliseconds dial_deadline{2'000}; ///< Time limit for connecting.

  std::chrono::milliseconds handshake_deadline{2'000}; ///< For each handshake step.

  /// Delay from a broken link to the report that the peer's actors are down. There is no delay if
  /// membership declares the peer dead, or if the peer has restarted.
  std::chrono::milliseconds down_after{1'000};

  /// An unused link closes after this time, unless an actor has pinned it open.
  std::chrono::milliseconds idle_after{30'000};

  /// Bounds of the exponential reconnect back-off. Each pause is a random 50 to 100 % of it.
  std::chrono::milliseconds redial_min{50};
  std::chrono::milliseconds redial_max{1'000};

  /// Unanswered requests fail after this time. The command `leave` may take two minutes.
  std::chrono::milliseconds call_age_max{180'000};
  /// Time limit for reconnecting gracefully after a key rotation. Then the connection is cut.
  std::chrono::milliseconds renewal_max{10'000};

  /// Flow-control windows. A peer can occupy at most the window and one frame of memory per lane.
  std::size_t window_control_bytes = 1U << 20;
  std::size_t window_bulk_bytes = 4U << 20;

  /// The send queue of each lane. When it is full, requests fail with ec::busy, and other messages
  /// are dropped and counted. Senders that reserve space (`actors::claim_room`) have another queue
  /// of this size. A single message may be larger.
  std::size_t queue_bytes_max = 4U << 20;

  std::size_t frame_bytes_max = 16U << 20; ///< The largest message.
  std::size_t greeting_count_max = 256; ///< Accepted connections still in the handshake.

  [[nodiscard]] std::size_t window_bytes(actors::lane x) const {
    return x == actors::lane::control ? window_control_bytes : window_bulk_bytes;
  }

  /// The settings with their descriptions and ranges.
  [[nodiscard]] static const std::vector<config_key>& keys();

  /// Returns ec::invalid_config for the first invalid value, or none.
  [[nodiscard]] error validate() const;
};

} // namespace troupe::cluster
