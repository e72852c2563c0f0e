/// The keys and encodings of the rows that store nodes' metrics over time, in `space::app`:
///
///     minute    = "mm" node:16 incarnation:u64 minute:u32 service
///     hour      = "mh" node:16 incarnation:u64 hour:u32 service
///     directory = "md" day:u32
///
/// Numbers are big-endian; times count from 1970. `incarnation` counts a node's starts. `service`
/// is empty for node totals. A node's rows share a hash slot, so one request writes or reads many.
/// The directory lists a day's nodes and incarnations, so a reader knows all keys without a scan.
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

/// An entry of a day's directory: one process of a node.
struct series_run {
  node_id node;
  std::string name;
  troupe::incarnation incarnation;
  std::uint32_t first_minute = 0;

  friend bool operator==(const series_run&, const series_run&) = default;
};

/// Return the hash slot (partition of the key space) of a node's rows, and that of the directories.
[[nodiscard]] slot series_slot(const node_id& node);
[[nodiscard]] slot directory_slot();

/// Returns the key of a minute or hour row. `number` is that minute or hour.
[[nodiscard]] std::string series_key(
  series_step step, const node_id& node, incarnation at, std::uint32_t number,
  std::string_view service);
[[nodiscard]] std::string directory_key(std::uint32_t day);
/// Whether `key`, in the key namespace `in`, belongs to one of these rows.
[[nodiscard]] bool is_of_series(storage::space in, std::string_view key);

/// The `storage::row::type` of a node's last totals before a clean shutdown. Other rows have 0.
inline constexpr std::uint8_t last_minute_type = 1;

/// The metrics of a minute that wait to be stored.
struct unwritten_minute {
  struct rows { ///< Each is an encoded `series_row`.
    std::string minute;
    std::string hour;
  };

  troupe::incarnation incarnation;
  std::uint32_t number = 0;           ///< Minutes since 1970.
  bool last = false;                  ///< The last minute before a clean shutdown.
  std::map<std::string, rows> groups; ///< By service; "" for the node's totals.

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
