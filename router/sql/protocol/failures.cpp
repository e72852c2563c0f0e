#include "router/sql/protocol/failures.hpp"

#include <fmt/format.h>

namespace troupe::sql {

sql_error transaction_lost(std::string_view why) {
  return {
    1213, "40001",
    "The connection to the master was lost (" + std::string{why}
      + "), and the transaction was rolled back. Retry the transaction"};
}

sql_error outcome_unknown(std::string_view why) {
  return {
    1105, "08007",
    "The connection to the master was lost (" + std::string{why}
      + ") while it executed this statement. Look whether it has taken effect before you "
        "retry it"};
}

sql_error session_lost(std::string_view why) {
  return {
    1927, "70100",
    "The connection to the server was lost (" + std::string{why}
      + "), and with it variables, locks or temporary tables of this session. Connect again"};
}

sql_error unknown_statement() {
  return {
    1243, "HY000", "Unknown prepared statement handler; prepare the statement again"};
}

sql_error lost_snapshot() {
  return {
    1213, "40001",
    "This read-only transaction has read from a slave, which cannot execute this statement, "
    "and was rolled back. Retry the transaction"};
}

sql_error lost_sequence() {
  return {
    1105, "HY000",
    "The last value of a sequence is lost, because this session has got another connection. "
    "Get the next value again; from now on, the session keeps its connection"};
}

sql_error wrong_reads() {
  return {
    1231, "42000",
    "Use SET @troupe_reads = 'all', 'own', 'any' or NULL; other values and expressions are "
    "not supported"};
}

sql_error lost_last() {
  return {
    1105, "HY000",
    "This asks about the last statement, whose connection the session does not have any more. "
    "Execute both in a transaction"};
}

sql_error statement_too_long() {
  return {
    1105, "HY000",
    "This command has more than 16 MiB, and troupe would have to add the types of its "
    "parameters. Send the types, or execute it in a transaction"};
}

sql_error too_many_prepared(std::size_t bytes_max) {
  return {
    1461, "42000",
    fmt::format(
      "The prepared statements of this connection have reached the limit of {} MiB. Close "
      "those that it does not need",
      bytes_max >> 20)};
}

sql_error lost_two_servers() {
  return {
    1105, "HY000",
    "Two servers failed while they executed this statement. It may be the cause: read "
    "their error logs before you retry it"};
}

bool is_server_full(const sql_error& x) {
  return x.code == 1040 || x.code == 1203 || x.code == 1226;
}

sql_error no_server_for_login(std::string_view refusal) {
  if (!refusal.empty())
    return {
      1105, "08S01",
      fmt::format(
        "Nobody can log in, because troupe's query for accounts fails: {}", refusal)};
  return {
    1105, "08S01",
    "No database server answers, so nobody can log in; 'sql status' in the troupe shell says "
    "why"};
}

sql_error other_dialect(sql_dialect of_servers) {
  return {
    1235, "42000",
    fmt::format(
      "This needs {} servers, and the connection has begun with the other kind. Connect again; "
      "MariaDB and MySQL groups need a port each (sql.group)",
      to_string(of_servers))};
}

} // namespace troupe::sql
