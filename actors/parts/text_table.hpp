/// A table that a command returns. The shell formats it.
#pragma once

#include <string>
#include <vector>

namespace troupe::parts {

/// The meaning of a cell. Terminals show it as a colour.
enum class tone { plain, good, warning, bad, faint };

struct table_cell {
  std::string text;
  tone meaning = tone::plain;

  bool operator==(const table_cell&) const = default;
};

struct table_column {
  std::string heading; ///< If all headings are empty, the table has no heading line.
  bool right_aligned = false;

  bool operator==(const table_column&) const = default;
};

struct text_table {
  std::vector<table_column> columns;
  /// Each row has one cell per column.
  std::vector<std::vector<table_cell>> rows;
  /// Printed instead of the table when it has no rows.
  std::string when_empty;
  /// Lines below the table, which do not widen its columns.
  std::vector<table_cell> notes{};

  bool operator==(const text_table&) const = default;
};

} // namespace troupe::parts
