/// The settings of alerts. `keys()` describes them.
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

/// What the webhook gets.
enum class alert_format : std::uint8_t { troupe, alertmanager, slack };

[[nodiscard]] std::string_view to_string(alert_format x);

struct alerts_config {
  bool enabled = true;
  std::chrono::milliseconds interval{2'000};
  std::chrono::milliseconds master_after{5'000};
  std::chrono::milliseconds node_after{10'000};
  std::chrono::milliseconds replicas_after{60'000};
  std::uint64_t lag_max = 10'000;
  std::chrono::milliseconds slaves_after{30'000};
  std::chrono::milliseconds errors_after{30'000};
  double errors_max = 0.05;
  std::uint64_t errors_calls_min = 20;
  std::chrono::milliseconds disk_after{60'000};
  double disk_max = 0.9;
  std::chrono::milliseconds certificate_left{std::chrono::days{14}};
  std::chrono::milliseconds end_after{30'000};
  std::string webhook;
  std::chrono::milliseconds webhook_deadline{5'000};
  std::chrono::milliseconds webhook_repeat{3'600'000};
  alert_format format = alert_format::troupe;
  std::chrono::milliseconds resend_interval{60'000};
  std::string headers_file;
  std::string ca_file;

  /// For how long a condition must be met before it raises an alert.
  [[nodiscard]] duration raise_after(alert_condition x) const;

  [[nodiscard]] static const std::vector<config_key>& keys();

  /// None, or ec::invalid_config naming key, value and range.
  [[nodiscard]] error validate() const;
};

} // namespace troupe::monitor
