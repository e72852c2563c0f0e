/// Where the metrics of nodes are stored: their rows in the space `storage::space::app`.
///
///     minute    = "mm" node:16 incarnation:u64 minute:u32 service
///     hour      = "mh" node:16 incarnation:u64 hour:u32 service
///     directory = "md" day:u32
///
/// Numbers are big-endian and count from 1970. `service` is empty for the node itself. All
/// rows of a node are in one slot, so that one request writes or reads many. The directory
/// names the nodes and incarnations of a day. So a reader knows all keys, and scans nothing.
#pragma once

#include "actors/base/ids.hpp"
#include "monitor/series/recorder.hpp"
#include "storage/model/record.hpp"

#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::monitor {

enum class series_step : std::uint8_t { minute, hour };

[[nodiscard]] constexpr std::uint32_t minutes_of(series_step x) {
  return x == series_step::minute ? 1 : minutes_of_hour;
}

/// A node from one start to its end, on one day.
struct series_run {
  node_id node;
  std::string name;
  troupe::incarnation incarnation;
  std::uint32_t first_minute = 0;

  friend bool operator==(const series_run&, const series_run&) = default;
};

[[nodiscard]] slot series_slot(const node_id& node);
[[nodiscard]] slot directory_slot();

/// @param number The minute or hour.
[[nodiscard]] std::string series_key(
  series_step step, const node_id& node, incarnation at, std::uint32_t number,
  std::string_view service);
[[nodiscard]] std::string directory_key(std::uint32_t day);
[[nodiscard]] bool is_of_series(storage::space in, std::string_view key);

/// The row of the node in its last minute has this `storage::row::type`, if the node has ended
/// cleanly; all others have 0.
inline constexpr std::uint8_t last_minute_type = 1;

/// A minute that is to be written.
struct unwritten_minute {
  struct rows {
    std::string minute;
    std::string hour;
  };

  troupe::incarnation incarnation;
  std::uint32_t number = 0;
  bool last = false;
  std::map<std::string, rows> groups;

  [[nodiscard]] std::size_t bytes() const;
};

// The functions below are in series_wire.cpp. Those that read fail with ec::corrupt.

[[nodiscard]] std::string encode(const series_row& x);
[[nodiscard]] expected<series_row> decode_series_row(std::string_view bytes);

[[nodiscard]] std::string encode(const std::vector<series_run>& x);
[[nodiscard]] expected<std::vector<series_run>> decode_directory(std::string_view bytes);

[[nodiscard]] std::string encode(const std::deque<unwritten_minute>& x);
[[nodiscard]] expected<std::deque<unwritten_minute>>
decode_unwritten(std::string_view bytes);

} // namespace troupe::monitor
