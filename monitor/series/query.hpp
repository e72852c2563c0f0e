/// Plans the reads for a query of the cluster's stored metrics (time series), and sums up the rows.
/// 1. Read the keys of `directories` (which nodes ran), and pass the rows to `directories_read`.
/// 2. Send each request from `next`, and pass its rows to `rows_read`. `table` has the result.
/// Does no I/O: the caller sends the requests, in any order and several at a time.
#pragma once

#include "actors/base/time.hpp"
#include "monitor/series/rows.hpp"
#include "monitor/series/series_config.hpp"
#include "monitor/series/table.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::monitor {

struct series_request {
  series_step step{};
  std::uint32_t first = 0; ///< The first minute or hour, counted from 1970.
  std::uint32_t count = 0; ///< The number of minutes or hours.
  bool summed = false;     ///< The table has one cell, with the sum of the whole time.
  std::string service{};   ///< Selects this service's methods. Empty: node totals.
  std::string node{};      ///< Selects the node with this name. Empty: all.
  series_selection what;   ///< Which metrics, and how to group them.
};

class series_query {
public:
  /// Asks for rows of one node, at consecutive times.
  struct request {
    slot in; ///< The hash slot that has the keys.
    std::vector<std::string> keys;
    bool without_bytes = false; ///< Fetch no values: only check which rows exist.
    std::size_t run = 0;        ///< Index of the node process that wrote the rows.
    std::uint32_t first = 0;    ///< The minute or hour of `keys[0]`.
  };

  explicit series_query(series_request x);

  /// Returns the keys of the rows that list each day's nodes, in the hash slot `directory_slot()`.
  [[nodiscard]] std::vector<std::string> directories() const;
  void directories_read(const std::vector<std::optional<storage::row>>& rows);

  /// Returns the next read, or none when all have been handed out.
  [[nodiscard]] std::optional<request> next();
  /// `rows` follow the order of `x.keys`. Missing rows, and values that do not decode, add nothing.
  void rows_read(const request& x, const std::vector<std::optional<storage::row>>& rows);

  [[nodiscard]] const series_table& table() const { return table_; }
  /// Returns the name of the node whose rows `x` reads.
  [[nodiscard]] const std::string& node_of(const request& x) const {
    return runs_.at(x.run).name;
  }

private:
  void plan(std::size_t run, std::uint32_t until, const std::string& service, bool bytes);

  series_request what_;
  series_table table_;
  std::vector<series_run> runs_;
  std::deque<request> requests_;
};

/// The time that a query about metrics covers.
struct series_window {
  series_step step{};
  std::uint32_t first = 0; ///< The number of the first minute or hour.
  std::uint32_t count = 0;
  std::uint32_t seconds = 0; ///< The length of the whole window.

  friend bool operator==(const series_window&, const series_window&) = default;
};

/// Returns the last complete `minutes` or `hours`; without both, the last 60 minutes. Fails
/// with ec::invalid_argument if they are not stored any more, or if both are given.
/// @param running Whether to include the current, incomplete hour.
[[nodiscard]] expected<series_window> window_of(
  const series_config& config, wall_point now, std::uint32_t minutes, std::uint32_t hours,
  bool running);

/// Parses `side`: true for the provider (server) side of calls, false for the caller's side or an
/// empty text. Fails with ec::invalid_argument.
[[nodiscard]] expected<bool> is_provider(std::string_view side);

} // namespace troupe::monitor
