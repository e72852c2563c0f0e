/// Settings of service calls.
#pragma once

#include "actors/base/config.hpp"
#include "actors/base/config_key.hpp"
#include "router/rules/call_settings.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

namespace troupe::router {

/// Settings of those who call services.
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

/// Settings of providers.
struct service_host_config {
  /// Larger accepts more load, smaller refuses calls while another provider may still be in
  /// time.
  std::size_t running_max = 10'000;

  std::size_t streams_max = 5'000;
  std::chrono::milliseconds warm_up{0};
  std::size_t keys_max = 1'000'000;
  byte_size result_bytes_max = mib(64);
  std::chrono::milliseconds retention{120'000};
  std::chrono::milliseconds slow_after{500};

  /// Describes each setting, with its range.
  [[nodiscard]] static const std::vector<config_key>& keys();
};

/// What routing rules see of a node.
struct routing_config {
  /// Each is written `name=value`.
  std::vector<std::string> tags{};

  [[nodiscard]] static const std::vector<config_key>& keys();

  /// None, or ec::invalid_config naming key and value.
  [[nodiscard]] error validate() const;

  /// @pre `validate()` is none.
  [[nodiscard]] std::map<std::string, std::string, std::less<>> tag_map() const;
};

} // namespace troupe::router
