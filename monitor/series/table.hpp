/// The result of a query for metrics over time. Adds up the stored rows of many nodes: a column for
/// each node, service or method, and a cell for each minute or hour.
/// Does no I/O. Not thread-safe. Rows may arrive in any order.
#pragma once

#include "monitor/series/figures.hpp"
#include "monitor/series/rows.hpp"

#include <cstddef>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace troupe::monitor {

enum class series_by : std::uint8_t { ///< What the columns are grouped by.
  total,                              ///< One column, with the name "".
  node,
  subject, ///< The service, method or shard.
};

struct series_selection {
  std::set<measure> measures; ///< The metrics to include.
  series_by by = series_by::total;
  std::string subject{}; ///< Only this service, method or shard. Empty: all.
};

class series_table {
public:
  using column = std::vector<series_row>; ///< The keys of its figures have no subject.

  series_table() = default;
  /// Each column has `cell_count` cells of the length `cell`. Indexes must be below that count.
  series_table(series_selection what, series_step cell, std::size_t cell_count);

  /// Notes that the node process `by` has a row for `cell`. `last`: it shut down cleanly then.
  void reported(const series_run& by, std::size_t cell, bool last);

  /// Adds the selected metrics of `x`, a row of `node`, to the cell with this index. Also call
  /// `reported`, on which `empty`, `known_cells` and `incomplete` rely.
  void add(const std::string& node, std::size_t cell, const series_row& x);

  [[nodiscard]] const std::map<std::string, column>& columns() const { return columns_; }

  /// Whether no node has reported anything.
  [[nodiscard]] bool empty() const { return nodes_.empty(); }

  /// Returns for each cell of a column whether some node has reported it fully. False is a gap.
  [[nodiscard]] std::vector<bool> known_cells(const std::string& column_name) const;

  /// Returns the cells that lack a minute of some node: it has crashed, or could not write
  /// the minute. None if the cells are hours.
  [[nodiscard]] std::set<std::size_t> incomplete() const;

private:
  /// The cells of one incarnation of a node.
  struct run_cells {
    std::set<std::size_t> reported;
    bool ended = false; // Cleanly.
  };

  column& column_of(const std::string& name);
  [[nodiscard]] std::set<std::size_t> missing_in(const run_cells& x) const;

  series_selection what_;
  std::size_t cell_count_ = 0;
  bool has_minutes_ = false;
  std::map<std::string, column> columns_;
  std::map<std::string, std::map<std::pair<node_id, incarnation>, run_cells>> nodes_;
};

} // namespace troupe::monitor
