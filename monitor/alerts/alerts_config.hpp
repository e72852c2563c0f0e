/// The settings of cluster alerts and their webhook. Each `*_after`, except `end_after`, is how
/// long the problem in its comment must last to raise an alert.
#pragma once

#include "actors/base/config_key.hpp"
#include "actors/base/error.hpp"
#include "monitor/alerts/alert.hpp"

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::monitor {

/// The JSON format of the posts to the webhook.
enum class alert_format : std::uint8_t { troupe, alertmanager, slack };

[[nodiscard]] std::string_view to_string(alert_format x);

struct alerts_config {
  bool enabled = true;
  std::chrono::milliseconds interval{2'000}; ///< Between checks; 5 times that if healthy.
  std::chrono::milliseconds master_after{5'000};    ///< A shard has no master.
  std::chrono::milliseconds node_after{10'000};     ///< A node is dead.
  std::chrono::milliseconds replicas_after{60'000}; ///< Replicas are missing or behind.
  std::uint64_t lag_max = 10'000; ///< A replica that lacks more log records is behind.
  std::chrono::milliseconds slaves_after{30'000}; ///< All slaves are too stale to read.
  std::chrono::milliseconds errors_after{30'000}; ///< A service exceeds `errors_max`.
  double errors_max = 0.05; ///< The share of calls that may fail within a minute.
  std::uint64_t errors_calls_min = 20; ///< Fewer calls per minute raise no alert.
  std::chrono::milliseconds disk_after{60'000}; ///< A disk exceeds `disk_max`.
  double disk_max = 0.9; ///< The share of the data disk that may be in use.
  /// A TLS certificate that expires within this time raises an alert.
  std::chrono::milliseconds certificate_left{std::chrono::days{14}};
  std::chrono::milliseconds end_after{30'000}; ///< Problem-free time that ends an alert.
  std::string webhook; ///< The URL to which alerts are posted. Empty: none.
  std::chrono::milliseconds webhook_deadline{5'000};   ///< Time limit for one post.
  std::chrono::milliseconds webhook_repeat{3'600'000}; ///< How long a post is retried.
  alert_format format = alert_format::troupe;
  /// How often active alerts are posted again to Alertmanager, which would otherwise expire them.
  std::chrono::milliseconds resend_interval{60'000};
  std::string headers_file; ///< Extra HTTP headers, one `Name: value` per line.
  std::string ca_file;      ///< CAs (PEM) for an HTTPS webhook. Empty: the system's.

  /// For how long a condition must be met before it raises an alert.
  [[nodiscard]] duration raise_after(alert_condition x) const;

  [[nodiscard]] static const std::vector<config_key>& keys();

  /// None, or ec::invalid_config naming key, value and range.
  [[nodiscard]] error validate() const;
};

} // namespace troupe::monitor
