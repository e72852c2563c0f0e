/// The prepared statements of a client.
///
/// A client sees its own numbers. A statement is prepared on a connection to a server
/// when that connection executes it for the first time, and has another number there.
#pragma once

#include "router/sql/protocol/statement.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>

namespace troupe::router {

struct sql_prepared {
  std::string text;
  sql_statement what;
  std::uint16_t parameter_count = 0;

  /// The types of the parameters, which clients send only when they change.
  std::string types;
};

/// A prepared statement on a connection to a server.
struct sql_prepared_there {
  std::uint32_t number = 0;
  bool knows_types = false;
};

/// By the client's number.
using sql_statements_there = std::map<std::uint32_t, sql_prepared_there>;

/// Returns the number in a command about a prepared statement.
[[nodiscard]] std::uint32_t sql_statement_number(std::string_view payload);

/// Whether COM_STMT_EXECUTE asks for a cursor.
[[nodiscard]] bool wants_sql_cursor(std::string_view payload);

/// Makes a client's command fit for a connection: puts the number there, and the types of
/// the parameters if the connection does not know them. Remembers types that the client
/// sends.
[[nodiscard]] std::string sql_payload_there(
  std::string_view payload, sql_prepared& statement, sql_prepared_there& there);

} // namespace troupe::router
