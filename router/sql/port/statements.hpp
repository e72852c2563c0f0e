/// Keeps the parameters of a SQL client's prepared statements across server groups. A statement on
/// sharded tables is executed as a text with its values.
#pragma once

#include "router/sql/plan/plan.hpp"
#include "router/sql/protocol/prepared.hpp"
#include "router/sql/relay/parameters.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

namespace troupe::sql {

class prepared_statements {
public:
  struct entry {
    std::string group; ///< The group that has used it last.
    std::string database{};
    parameter_state parameters{};
    prepared_columns columns{{}, false};
    std::optional<std::uint64_t> mapped_in{}; ///< A version in which it was not plain.
    bool has_sent_data = false;               ///< Long data waits in `group`.
    bool has_lost_data = false;
  };

  /// The result is valid until `close`.
  entry& add(std::uint32_t number, entry x) { return all_[number] = std::move(x); }

  /// Null if there is none.
  [[nodiscard]] entry* find(std::uint32_t number);
  void close(std::uint32_t number);

  /// Discards the long data (parameters sent in chunks) of `x`.
  void reset(entry& x);

  /// Takes COM_STMT_SEND_LONG_DATA. That has no answer, so the execution gets any error.
  /// @param size of the whole command. If `payload` is shorter, only the size is checked.
  void keep_long_data(entry& x, std::string_view payload, std::size_t size);

  /// Returns the SQL with literals for the parameters in `payload`: one text per row of parameters.
  /// @param syntax the present one of the session.
  [[nodiscard]] std::variant<sql_error, std::vector<std::string>> bind(
    entry& x, const prepared& statement, std::string_view payload,
    const sql::syntax& syntax);

  [[nodiscard]] std::size_t held_bytes() const { return long_data_bytes_; }

private:
  std::map<std::uint32_t, entry> all_;
  std::size_t long_data_bytes_ = 0;
};

/// Makes one write of the rows of a bulk execution.
struct bulk_write {
  sql::plan plan{};
  std::size_t row_count = 0;
  std::size_t bytes = 0;
  std::optional<std::uint64_t> first_id{};

  /// Adds the plan of one row. `id` is the first AUTO_INCREMENT id generated for the row.
  [[nodiscard]] std::optional<sql_error>
  add(sql::plan row, std::optional<std::uint64_t> id);
};

[[nodiscard]] sql_error too_many_values();

} // namespace troupe::sql
