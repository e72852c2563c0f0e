/// Settings of those who call services.
#pragma once

#include "actors/base/config_key.hpp"
#include "actors/base/error.hpp"
#include "router/rules/call_settings.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

namespace troupe::router {

/// The first four are defaults, which people can replace for services and methods while the
/// cluster runs (`settings_changes`).
struct call_config {
  /// Larger waits out slow providers, smaller frees the caller sooner.
  std::chrono::milliseconds deadline{1'000};
  cluster_mode mode = cluster_mode::failover;
  std::uint32_t retry_count = 2;
  std::string balancer = "random";

  /// Calls of one caller that may be under way; more fail with ec::busy.
  std::size_t calls_max = 10'000;

  /// Slower calls are logged, with their trace.
  std::chrono::milliseconds slow_after{500};

  /// The longest deadline that HTTP and Redis clients can ask for.
  std::chrono::milliseconds deadline_max{60'000};

  /// Describes each setting, with its range.
  [[nodiscard]] static const std::vector<config_key>& keys();

  /// None, or ec::invalid_config naming key, value and range.
  [[nodiscard]] error validate() const;

  /// The settings of services for which `service set` has changed nothing.
  [[nodiscard]] call_settings settings() const;
};

} // namespace troupe::router
