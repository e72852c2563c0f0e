#include "monitor/series/series_config.hpp"

namespace troupe::monitor {

using namespace std::chrono_literals;

const std::vector<config_key>& series_config::keys() {
  using c = series_config;
  constexpr auto key = config_section<c>{"metrics"};
  static const auto result = std::vector{
    key(
      "keep_minutes", &c::keep_minutes, {1h, 7 * 24h},
      "How long the shards keep the metrics of each minute. Longer needs more disk space."),
    key(
      "keep_hours", &c::keep_hours, {24h, 366 * 24h},
      "How long the shards keep the sums of each hour. Longer needs more disk space."),
    key(
      "unwritten_max", &c::unwritten_max, {kib(64), gib(1)},
      "Memory for minutes that cannot be written because shards have no master. When it is "
      "full, the oldest minute is dropped and counted. Its calls remain in the sum of the "
      "hour."),
    key(
      "finish_max", &c::finish_max, {0ms, 1min},
      "Time limit for writing the last minute when the node leaves. What is not written "
      "then is stored in a file, and written after the next start.")};
  return result;
}

} // namespace troupe::monitor
