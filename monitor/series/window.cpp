#include "monitor/series/window.hpp"

#include <chrono>
#include <string>

namespace troupe::monitor {

namespace {

using namespace std::chrono_literals;

// Nodes need some seconds to write a minute. Until then, the sums would be too low.
constexpr auto settling = 10s;

constexpr auto minutes_default = std::uint32_t{60};

error outdated(const std::string& what, duration kept, const std::string& remedy) {
  return fail(
    ec::invalid_argument, what + " are kept for " + to_text(kept) + "; " + remedy);
}

} // namespace

expected<series_window> window_of(
  const series_config& config, wall_point now, std::uint32_t minutes, std::uint32_t hours,
  bool running) {
  const auto settled = now.time_since_epoch() - settling;
  const auto end = static_cast<std::uint32_t>(
    std::chrono::floor<std::chrono::minutes>(settled).count());
  if (minutes > 0 && hours > 0)
    return fail(ec::invalid_argument, "ask for minutes or for hours, not for both");
  if (hours == 0) {
    const auto count = minutes == 0 ? minutes_default : minutes;
    if (count > config.keep_minutes / 1min)
      return outdated("the metrics of minutes", config.keep_minutes, "ask for hours");
    return series_window{series_step::minute, end - count, count, count * 60};
  }
  if (hours > config.keep_hours / 1h)
    return outdated("metrics", config.keep_hours, "metrics.keep_hours sets this");
  const auto last = end / minutes_of_hour + (running ? 1 : 0);
  const auto first = last - hours;
  const auto until = running ? end : last * minutes_of_hour;
  return series_window{
    series_step::hour, first, hours, (until - first * minutes_of_hour) * 60};
}

expected<bool> is_provider(std::string_view side) {
  if (side.empty() || side == "caller" || side == "provider")
    return side == "provider";
  return fail(
    ec::invalid_argument,
    "'" + std::string{side} + "' is no side; write 'caller' or 'provider'");
}

} // namespace troupe::monitor
