/// Rewrites SQL that asks about its own connection. A client of the SQL proxy uses several shared
/// server connections, so a server would answer wrongly. `CONNECTION_ID()`, the process list and
/// the like therefore become literals. Their columns keep their names. Stored programs are not
/// changed.
#pragma once

#include "router/sql/protocol/lexer.hpp"
#include "router/sql/protocol/process_list.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::sql {

/// The values to substitute. An unset member leaves its function or variable unchanged.
struct replacements {
  std::optional<std::uint32_t> own_number{}; ///< For CONNECTION_ID().
  std::optional<std::uint64_t> found_rows{};
  std::optional<std::int64_t> row_count{};
  std::optional<std::uint64_t> warning_count{};
  std::optional<std::uint64_t> error_count{};
  const process_list* clients = nullptr; ///< For the process list.
  std::string_view database{};           ///< The client's current database.
};

/// Returns `text` with the replacements. If they would take too much memory or time, returns a
/// statement that fails with an error that says so.
[[nodiscard]] std::string
rewrite_sql(std::string_view text, const sql::syntax& syntax, const replacements& x);

} // namespace troupe::sql
