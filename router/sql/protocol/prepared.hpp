/// The prepared statements of a client.
///
/// A client sees its own numbers. A statement is prepared on a connection to a server
/// when that connection executes it for the first time, and has another number there.
#pragma once

#include "router/sql/protocol/settings.hpp"
#include "router/sql/protocol/statement.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::router {

struct sql_prepared {
  std::string text; ///< Empty if it is too long to be kept.
  sql_statement what;

  /// What the client had when it prepared the statement. Names and literals keep that meaning.
  std::string database;
  sql_settings settings;
  sql_syntax syntax;

  std::uint16_t parameter_count = 0;

  /// The types of the parameters, which clients send only when they change.
  std::string types;
};

/// The memory that it takes.
[[nodiscard]] std::size_t sql_bytes_of(const sql_prepared& x);

/// A prepared statement on a connection to a server.
struct sql_prepared_there {
  std::uint32_t number = 0;
  std::string types{};       ///< That the server knows.
  std::size_t rewritten = 0; ///< The hash of its text, if `rewrite_sql` may change it.
};

/// By the client's number.
using sql_statements_there = std::map<std::uint32_t, sql_prepared_there>;

/// Returns the number in a command about a prepared statement.
[[nodiscard]] std::uint32_t sql_statement_number(std::string_view payload);

/// Whether COM_STMT_EXECUTE asks for a cursor.
[[nodiscard]] bool wants_sql_cursor(std::string_view payload);

/// The parameters of COM_STMT_EXECUTE as literals. Those that are no texts are empty.
[[nodiscard]] std::vector<std::string>
sql_text_parameters(std::string_view payload, const sql_prepared& statement);

/// Makes a client's command fit for a connection: puts the number there, and the types of
/// the parameters if the connection does not know them. Remembers types that the client
/// sends.
[[nodiscard]] std::string sql_payload_there(
  std::string_view payload, sql_prepared& statement, sql_prepared_there& there);

} // namespace troupe::router
