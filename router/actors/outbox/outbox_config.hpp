/// Settings of the outbox.
#pragma once

#include "actors/base/config.hpp"
#include "actors/base/config_key.hpp"
#include "actors/base/time.hpp"
#include "storage/store/store_config.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

namespace troupe::router {

struct outbox_config {
  std::chrono::milliseconds deadline{10'000}; ///< For one attempt; see `own_deadline`.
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
  byte_size bytes_max = mib(16);       ///< Memory for these messages; see `following`.
  bool has_deadline = false;           ///< The settings name `deadline`.

  /// The setting `outbox.bytes_max`.
  std::size_t wanted_bytes_max = storage::automatic_bytes;

  /// Returns a copy whose `bytes_max` is the wanted one. If that is automatic, the `shard_count`
  /// shards that the node leads share half as much as `plan` has for entities.
  [[nodiscard]] outbox_config
  following(const storage::memory_plan& plan, std::size_t shard_count) const;

  /// Returns `deadline` if it is set. Otherwise messages to plain services get more time.
  [[nodiscard]] std::optional<duration> own_deadline() const;

  /// The pause after so many failed attempts in a row.
  [[nodiscard]] duration pause_after(std::uint32_t failures) const;

  [[nodiscard]] static const std::vector<config_key>& keys();
};

} // namespace troupe::router
