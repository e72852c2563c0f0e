/// The prepared statements of a client of the SQL proxy. The client sees its own statement ids
/// ("numbers"). Each server connection ("there") prepares a statement on first use, with another
/// id.
#pragma once

#include "actors/base/containers.hpp"
#include "router/sql/protocol/settings.hpp"
#include "router/sql/protocol/statement.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::sql {

struct prepared {
  std::string text;    ///< Empty if it is too long to be kept.
  statement_info what; ///< The statement's classification, for routing.

  /// What the client had when it prepared the statement. Names and literals keep that meaning.
  std::string database;
  sql::settings settings;
  sql::syntax syntax;

  std::uint16_t parameter_count = 0;

  /// The types of the parameters, which clients send only when they change.
  std::string types;
};

/// The prepared statements of one session, by the client's numbers.
class prepared_registry {
public:
  /// The id counter, which a client's sessions in all server groups share.
  struct numbering {
    std::uint32_t last = 0;       ///< The last id given to the client.
    bool has_last_failed = false; ///< The last COM_STMT_PREPARE has given no number.
  };

  [[nodiscard]] prepared* find(std::uint32_t number) {
    return find_or_null(all_, number);
  }
  [[nodiscard]] const prepared* find(std::uint32_t number) const {
    return find_or_null(all_, number);
  }
  void put(std::uint32_t number, prepared x); ///< @pre `number` is not in use.
  void erase(std::uint32_t number);
  [[nodiscard]] std::size_t held_bytes() const { return bytes_; }

  numbering numbers;

private:
  std::map<std::uint32_t, prepared> all_;
  std::size_t bytes_ = 0;
};

/// A prepared statement on a connection to a server.
struct prepared_there {
  std::uint32_t number = 0;
  std::string types{};       ///< The parameter types that the server knows.
  std::size_t rewritten = 0; ///< The hash of its text, if `rewrite_sql` may change it.
};

/// The key is the client's number of the statement.
using statements_there = std::map<std::uint32_t, prepared_there>;

/// Returns the number in a command about a prepared statement.
[[nodiscard]] std::uint32_t statement_number(std::string_view payload);

/// Whether COM_STMT_EXECUTE asks for a cursor.
[[nodiscard]] bool wants_cursor(std::string_view payload);

/// The parameters of COM_STMT_EXECUTE as literals. Those that are no texts are empty.
[[nodiscard]] std::vector<std::string>
text_parameters(std::string_view payload, const prepared& statement);

/// Rewrites a client's command for a connection: puts in the server's statement id, and the
/// parameter types if the connection lacks them. Remembers the types that the client sends.
[[nodiscard]] std::string
payload_for_server(std::string_view payload, prepared& statement, prepared_there& there);

} // namespace troupe::sql
