/// Settings of entities, and of the delivery of their messages. `keys()` describes each.
#pragma once

#include "actors/base/config.hpp"
#include "actors/base/config_key.hpp"
#include "actors/base/time.hpp"

#include <chrono>
#include <cstdint>
#include <vector>

namespace troupe::router {

struct entity_config {
  std::chrono::milliseconds retention = std::chrono::minutes{10};
  std::chrono::milliseconds idle_after = std::chrono::minutes{2};
  byte_size bytes_max = mib(256);
  std::uint32_t waiting_max = 1'000;
  std::uint32_t timers_max = 10'000;
  std::uint32_t exceptions_max = 5;
  std::chrono::milliseconds refuse_for{10'000};
  byte_size replies_bytes_max = kib(16);

  /// The settings with their descriptions and ranges.
  [[nodiscard]] static const std::vector<config_key>& keys();
};

struct outbox_config {
  std::chrono::milliseconds deadline{10'000};
  std::chrono::milliseconds retry_after{100};
  std::chrono::milliseconds retry_after_max{30'000};
  std::chrono::milliseconds call_retention{std::chrono::hours{24}};
  std::chrono::milliseconds failing_max{std::chrono::minutes{3}};
  std::chrono::milliseconds missing_max{std::chrono::hours{1}};
  std::chrono::milliseconds failed_retention{std::chrono::hours{7 * 24}};
  std::chrono::milliseconds alert_after{std::chrono::minutes{5}};
  std::uint32_t under_way_max = 256;
  std::uint32_t messages_max = 10'000;
  byte_size bytes_max = mib(16);

  /// The pause after so many failed attempts in a row.
  [[nodiscard]] duration pause_after(std::uint32_t failures) const;

  /// The settings with their descriptions and ranges.
  [[nodiscard]] static const std::vector<config_key>& keys();
};

} // namespace troupe::router
