/// Settings of entities (persistent actors) and of the outbox, the durable queue of their messages.
#pragma once

#include "actors/base/config.hpp"
#include "actors/base/config_key.hpp"
#include "actors/base/time.hpp"

#include <chrono>
#include <cstdint>
#include <vector>

namespace troupe::router {

struct entity_config {
  /// How long an entity recognises a call that a client repeats.
  std::chrono::milliseconds retention = std::chrono::minutes{10};
  /// An entity without calls is evicted from memory after this time.
  std::chrono::milliseconds idle_after = std::chrono::minutes{2};
  byte_size bytes_max = mib(256);    ///< Memory for one service's entities on a node.
  std::uint32_t waiting_max = 1'000; ///< Calls that may queue for one entity.
  std::uint32_t timers_max = 10'000; ///< Per entity.
  std::uint32_t exceptions_max = 5;  ///< So many in a row make an entity refuse calls.
  std::chrono::milliseconds refuse_for{10'000}; ///< How long the entity then refuses.
  byte_size replies_bytes_max = kib(16); ///< Size of an entity's row of recent replies.

  [[nodiscard]] static const std::vector<config_key>& keys();
};

struct outbox_config {
  std::chrono::milliseconds deadline{10'000}; ///< For one delivery attempt.
  std::chrono::milliseconds retry_after{100}; ///< The first back-off, which doubles.
  std::chrono::milliseconds retry_after_max{30'000};
  /// These three limit the retries before a message becomes a dead letter: for a failed RPC with
  /// cluster=failback, for a method that keeps failing, and for a missing or forbidden method.
  std::chrono::milliseconds call_retention{std::chrono::hours{24}};
  std::chrono::milliseconds failing_max{std::chrono::minutes{3}};
  std::chrono::milliseconds missing_max{std::chrono::hours{1}};
  /// How long dead letters are kept.
  std::chrono::milliseconds failed_retention{std::chrono::hours{7 * 24}};
  /// The age at which an undelivered message raises an alert.
  std::chrono::milliseconds alert_after{std::chrono::minutes{5}};
  std::uint32_t under_way_max = 256;   ///< Concurrent deliveries per shard and service.
  std::uint32_t messages_max = 10'000; ///< In memory per shard; more wait on disk.
  byte_size bytes_max = mib(16);       ///< Memory for these messages.

  /// The pause after so many failed attempts in a row.
  [[nodiscard]] duration pause_after(std::uint32_t failures) const;

  [[nodiscard]] static const std::vector<config_key>& keys();
};

} // namespace troupe::router
