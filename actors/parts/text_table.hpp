/// The result of an admin command as a table of text, which the operator's shell formats.
#pragma once

#include <concepts>
#include <initializer_list>
#include <string>
#include <string_view>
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

/// A cell with the heading of its column. Numbers are aligned right, and so is a text whose
/// heading is written with ">" before it.
struct table_field {
  table_field(
    std::string_view heading, std::string_view text, tone meaning = tone::plain);
  table_field(std::string_view heading, const table_cell& x)
      : table_field{heading, x.text, x.meaning} {}
  table_field(
    std::string_view heading, std::integral auto number, tone meaning = tone::plain)
      : table_field{heading, std::to_string(number), meaning} {
    column.right_aligned = true;
  }

  table_column column;
  table_cell cell;
};

/// Build a table row by row:
///     auto text = empty_table("no services");
///     for (const auto& x : services)
///       text.add({{"SERVICE", x.name()}, {"READY", x.ready(), tone::good}});
struct text_table {
  std::vector<table_column> columns;
  std::vector<std::vector<table_cell>> rows; ///< Each has one cell per column.
  std::string when_empty;                    ///< Printed instead of a table without rows.
  /// Lines below the table, which do not widen its columns.
  std::vector<table_cell> notes{};

  /// Appends a row. The first row defines the columns.
  void add(std::initializer_list<table_field> fields);

  /// Appends a cell to the last row, for an optional column. Call it after every `add`, or never.
  void extend(const table_field& field);

  bool operator==(const text_table&) const = default;
};

[[nodiscard]] text_table empty_table(std::string when_empty = {});

/// Returns a table of one cell and no heading, which the shell prints as a line.
[[nodiscard]] text_table one_line(std::string text, tone meaning = tone::plain);

} // namespace troupe::parts
