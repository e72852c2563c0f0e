/// The SQL proxy's record of one client's prepared statements and their parameters, across server
/// groups (each a master with its slaves). On sharded tables, they run as text with their values.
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
    /// The version of the sharding map under which the statement could not be forwarded unchanged.
    std::optional<std::uint64_t> mapped_in{}; ///< Saves planning it again.
    bool has_sent_data = false;               ///< Long data waits in `group`.
    bool has_lost_data = false; ///< Long data was dropped, so the next `bind` fails.
  };

  /// Stores a statement under the client's id `number`. The result is valid until `close`.
  entry& add(std::uint32_t number, entry x) { return all_[number] = std::move(x); }

  [[nodiscard]] entry* find(std::uint32_t number); ///< Returns null if there is none.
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

/// Combines the plans for the parameter rows of COM_STMT_BULK_EXECUTE into one write.
struct bulk_write {
  sql::plan plan{};
  std::size_t row_count = 0;
  std::size_t bytes = 0; ///< The memory of the queries in `plan`.
  std::optional<std::uint64_t> first_id{};

  /// Adds the plan of one row. `id` is the first AUTO_INCREMENT id generated for the row. Fails if
  /// the plan is refused or unfit for bulk execution, or if the queries grow too large.
  [[nodiscard]] std::optional<sql_error>
  add(sql::plan row, std::optional<std::uint64_t> id);
};

[[nodiscard]] sql_error too_many_values(); ///< The error for values beyond 15 MiB.

} // namespace troupe::sql
