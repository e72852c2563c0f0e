/// The settings `pubsub.*` of one node, for Redis Pub/Sub and blocking commands such as BLPOP.
#pragma once

#include "actors/base/config.hpp"
#include "actors/base/config_key.hpp"

#include <chrono>
#include <cstddef>
#include <vector>

namespace troupe::router::redis {

/// The longest channel or pattern to subscribe to. A client that waits for a longer key polls.
inline constexpr auto topic_name_bytes_max = std::size_t{16} << 10U;

struct pubsub_config {
  std::chrono::milliseconds confirm_deadline{2'000}; ///< Wait for a silent node.
  std::chrono::milliseconds poll_interval{1'000};    ///< Blocked commands reread keys.
  /// How long a woken client may take to fetch its element, while later commands on the key wait.
  std::chrono::milliseconds turn_deadline{250};
  std::size_t subscriptions_max = 250'000;   ///< Includes keys of blocked commands.
  std::size_t patterns_max = 10'000;         ///< Different subscribed patterns.
  byte_size names_max = mib(64);             ///< Total size of subscribed names.
  byte_size subscriber_buffer_max = mib(32); ///< A larger backlog disconnects.
  byte_size buffers_max = mib(256);          ///< The backlog of all subscribers together.
  byte_size queue_max = mib(32);             ///< Messages queued for one other node.
  bool close_on_loss = true; ///< Disconnects subscribers that may have missed a message.

  /// The size of a message with its channel. Not a setting: half of `link.frame_bytes_max`.
  std::size_t message_bytes_max = std::size_t{8} << 20U;

  [[nodiscard]] static const std::vector<config_key>& keys();
};

} // namespace troupe::router::redis
