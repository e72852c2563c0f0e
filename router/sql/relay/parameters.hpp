/// Turns the execution of a prepared statement into SQL text, to find its sharding key.
#pragma once

#include "router/sql/protocol/lexer.hpp"
#include "router/sql/protocol/packet.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace troupe::sql {

/// What the SQL proxy knows of a prepared statement's parameters. *Long data* are values that the
/// client has sent ahead with COM_STMT_SEND_LONG_DATA.
struct parameter_state {
  std::uint16_t count = 0;
  std::string types{}; ///< Two bytes each. Clients send them only when they change.
  std::map<std::uint16_t, std::string> long_data{}; ///< The key is the parameter's index.
};

/// Returns the statement with a literal in place of each `?`: one text for COM_STMT_EXECUTE,
/// and one for each row of COM_STMT_BULK_EXECUTE. Remembers the types, and uses up the long
/// data. Texts beyond `bytes_max` together are refused.
/// @param syntax must be that of the session which executes the texts.
[[nodiscard]] std::variant<sql_error, std::vector<std::string>> with_parameters(
  std::string_view text, const sql::syntax& syntax, std::string_view payload,
  parameter_state& state, std::size_t bytes_max);

/// The refusal that `with_parameters` gives for this text with any values.
[[nodiscard]] std::optional<sql_error>
check_sql_parameters(std::string_view text, const sql::syntax& syntax);

/// What the answer to COM_STMT_PREPARE says of the result.
struct prepared_columns {
  std::vector<std::string> names{};

  /// No column loses digits as text, as FLOAT and DOUBLE(10,2) do. So text rows can become binary.
  bool is_exact_as_text = true;
};

/// Parses the answer to COM_STMT_PREPARE. `answer` has all its packets.
[[nodiscard]] prepared_columns read_prepared_columns(std::string_view answer);

} // namespace troupe::sql
