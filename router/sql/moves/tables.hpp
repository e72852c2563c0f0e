/// Builds the statements that copy and checksum the rows of a schema that moves to other servers.
#pragma once

#include "router/sql/keeper/world.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace troupe::sql {

struct moved_column {
  std::string name{};
  std::string type{};      ///< Without sizes: "varchar".
  std::string collation{}; ///< Empty unless it is a text.
  bool is_generated = false;
  bool is_virtual = false; ///< Generated, and not stored.
  bool operator==(const moved_column&) const = default;
};

struct moved_table {
  std::string name{};
  bool is_sequence = false;
  std::vector<moved_column> columns{};
  bool operator==(const moved_table&) const = default;
};

/// Lists the tables, without views. Sequences come first, because other tables may name them.
[[nodiscard]] std::vector<moved_table>
read_moved_tables(server_link& link, const std::string& schema);

/// Returns a SELECT that reads the rows losslessly. `from` is the table's present name, quoted.
[[nodiscard]] std::string copy_query(const moved_table& x, std::string_view from);

/// Returns a query that counts the rows and adds up their hashes, so their order does not matter.
[[nodiscard]] std::string checksum_query(const moved_table& x, std::string_view from);

/// Makes INSERT statements of the rows of `copy_query`. `into` is the target table's name, quoted.
class insert_builder {
public:
  insert_builder(const moved_table& x, std::string_view into);

  /// Appends a row packet to the statement. Returns false if the packet is malformed. `row` is the
  /// payload only. There is no size limit: call `take` when `bytes` is large enough.
  [[nodiscard]] bool add(std::string_view row);
  [[nodiscard]] std::size_t bytes() const { return text_.size(); }

  /// Returns the statement, and begins a new one. Empty if there is no row.
  [[nodiscard]] std::string take();

private:
  std::string head_;
  std::vector<std::string_view> openings_; // How each literal begins. Empty: a number.
  std::string text_;
};

} // namespace troupe::sql
