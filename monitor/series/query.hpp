/// Finds the rows that answer a question about the metrics of the cluster, and adds them up.
///
/// 1. `directories` names the rows that say which nodes were running, and
///    `directories_read` takes them.
/// 2. `next` returns one request after the other, and `rows_read` takes their rows.
///
/// Pure: the caller sends the requests, in any order and several at a time.
#pragma once

#include "monitor/series/table.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <vector>

namespace troupe::monitor {

struct series_question {
  series_step step{};
  std::uint32_t first = 0; ///< The number of the first minute or hour.
  std::uint32_t count = 0;
  bool summed = false;   ///< The table has one cell, with the sum of the whole time.
  std::string service{}; ///< Its methods. Empty: the totals of the nodes.
  std::string node{};    ///< The name of the only one. Empty: all.
  series_selection what;
};

class series_query {
public:
  /// Asks for rows of one node, at consecutive times.
  struct request {
    slot in;
    std::vector<std::string> keys;
    bool without_bytes = false;
    std::size_t run = 0;
    std::uint32_t first = 0;
  };

  explicit series_query(series_question x);

  /// The keys are in the slot `directory_slot()`.
  [[nodiscard]] std::vector<std::string> directories() const;
  void directories_read(const std::vector<std::optional<storage::row>>& rows);

  [[nodiscard]] std::optional<request> next();
  void rows_read(const request& x, const std::vector<std::optional<storage::row>>& rows);

  [[nodiscard]] const series_table& table() const { return table_; }
  [[nodiscard]] const std::string& node_of(const request& x) const {
    return runs_.at(x.run).name;
  }

private:
  void plan(std::size_t run, std::uint32_t until, const std::string& service, bool bytes);

  series_question what_;
  series_table table_;
  std::vector<series_run> runs_;
  std::deque<request> requests_;
};

} // namespace troupe::monitor
