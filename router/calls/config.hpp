/// Settings of service calls (RPCs): for callers, providers (service instances) and routing.
#pragma once

#include "actors/base/config.hpp"
#include "actors/base/config_key.hpp"
#include "router/rules/call_settings.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace troupe::router {

/// Settings of callers. The first four are defaults, which operators can override for services and
/// methods at run time, with the shell command `service set`.
struct call_config {
  /// Limits a call with all attempts. Larger waits out slow providers, smaller fails sooner.
  std::chrono::milliseconds deadline{1'000};
  cluster_mode mode = cluster_mode::failover; ///< Retry elsewhere, or `failfast`.
  std::uint32_t retry_count = 2;              ///< Attempts after the first one.
  std::string balancer = "random";            ///< The algorithm that picks a provider.

  /// Calls of one caller that may be under way; more fail with ec::busy.
  std::size_t calls_max = 10'000;

  /// Slower calls are logged, with their trace.
  std::chrono::milliseconds slow_after{500};

  /// The longest deadline that HTTP and Redis clients can ask for.
  std::chrono::milliseconds deadline_max{60'000};

  /// The setting `outbox.deadline` also sets this, so that `explain` can show it.
  std::optional<std::chrono::milliseconds> outbox_deadline{};

  /// Describes each setting, with its range.
  [[nodiscard]] static const std::vector<config_key>& keys();

  /// None, or ec::invalid_config naming key, value and range.
  [[nodiscard]] error validate() const;

  /// The settings of services for which `service set` has changed nothing.
  [[nodiscard]] call_settings settings() const;
};

/// Settings of providers.
struct service_host_config {
  /// Limits the calls that wait or run at one provider. Larger accepts more load, smaller refuses
  /// calls while another provider may still be in time.
  std::size_t running_max = 10'000;

  std::size_t streams_max = 5'000;      ///< Open streams of one provider.
  std::chrono::milliseconds warm_up{0}; ///< Slow start: time to reach the full weight.
  std::size_t keys_max = 1'000'000;     ///< Idempotency keys that a provider remembers.
  byte_size result_bytes_max = mib(64); ///< Total size of the results for those keys.
  std::chrono::milliseconds retention{120'000}; ///< How long those results are kept.
  std::chrono::milliseconds slow_after{500};    ///< Slower calls are logged.

  /// Describes each setting, with its range.
  [[nodiscard]] static const std::vector<config_key>& keys();
};

/// What routing rules see of a node.
struct routing_config {
  std::vector<std::string> tags{}; ///< Each is written `name=value`.

  [[nodiscard]] static const std::vector<config_key>& keys();

  /// None, or ec::invalid_config naming key and value.
  [[nodiscard]] error validate() const;

  /// @pre `validate()` is none.
  [[nodiscard]] std::map<std::string, std::string, std::less<>> tag_map() const;
};

} // namespace troupe::router
