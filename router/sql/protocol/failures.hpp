/// The errors with which the SQL proxy itself answers MySQL clients. Each names the remedy. Clients
/// share pooled server connections, so state can get lost. The comments say when each error
/// applies.
#pragma once

#include "router/sql/protocol/dialect.hpp"
#include "router/sql/protocol/packet.hpp"

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace troupe::sql {

inline constexpr auto not_supported = std::uint16_t{1235};

/// Refuses a statement that troupe cannot answer as a single server would.
/// Both parts are sentences without a full stop.
[[nodiscard]] inline sql_error
sql_refusal(std::string_view reason, std::string_view remedy) {
  return {not_supported, "42000", std::string{reason}.append(". ").append(remedy)};
}

/// The transaction was rolled back and can be retried. Has the deadlock code, which drivers know.
/// @param why how the connection to the master was lost, as for the next two.
[[nodiscard]] sql_error transaction_lost(std::string_view why);

/// A write or a commit may have been executed.
[[nodiscard]] sql_error outcome_unknown(std::string_view why);

/// Variables, locks or temporary tables are lost. The client has to connect again.
[[nodiscard]] sql_error session_lost(std::string_view why);

/// The client uses a prepared statement that does not exist.
[[nodiscard]] sql_error unknown_statement();

/// A read-only transaction has its snapshot at a slave, and cannot go on there.
[[nodiscard]] sql_error lost_snapshot();

/// The connection that knew the last value of a sequence has gone to another client.
[[nodiscard]] sql_error lost_sequence();

/// The client sets `@troupe_reads` (read consistency) to other than 'all', 'own', 'any' or NULL.
[[nodiscard]] sql_error wrong_reads();

/// The statement asks about the previous one, whose connection another client has by now.
[[nodiscard]] sql_error lost_last();

/// The statement is too long for what the client does with it.
[[nodiscard]] sql_error statement_too_long();

/// The prepared statements of the client have reached their limit.
[[nodiscard]] sql_error too_many_prepared(std::size_t bytes_max);

/// Two servers failed during the statement. It may be the cause, so it is not retried again.
[[nodiscard]] sql_error lost_two_servers();

/// No server has told the account. `refusal` is the error of that query, if a server has given one.
[[nodiscard]] sql_error no_server_for_login(std::string_view refusal = {});

/// Whether a server has refused a login for a limit of its own or of the account.
[[nodiscard]] bool is_server_full(const sql_error& x);

/// The servers are not of the kind that the client was told in its greeting.
[[nodiscard]] sql_error other_dialect(sql_dialect of_servers);

} // namespace troupe::sql
