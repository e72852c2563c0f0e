#include "router/sql/protocol/failures.hpp"

#include <string>

namespace troupe::router {

sql_error sql_lost_transaction(std::string_view why) {
  return {
    1213, "40001",
    "The connection to the master was lost (" + std::string{why}
      + "), and the transaction was rolled back. Repeat the transaction"};
}

sql_error sql_unknown_outcome(std::string_view why) {
  return {
    1105, "08007",
    "The connection to the master was lost (" + std::string{why}
      + ") while it executed this statement. Look whether it has taken effect before you "
        "repeat it"};
}

sql_error sql_lost_session(std::string_view why) {
  return {
    1927, "70100",
    "The connection to the server was lost (" + std::string{why}
      + "), and with it variables, locks or temporary tables of this session. Connect again"};
}

sql_error sql_unknown_statement() {
  return {
    1243, "HY000", "Unknown prepared statement handler; prepare the statement again"};
}

sql_error sql_lost_last() {
  return {
    1105, "HY000",
    "This asks about the last statement, but cannot use the same connection. Ask right "
    "after it, by a SELECT without variables; if that fails often, raise "
    "sql.connections_max"};
}

sql_error sql_too_long() {
  return {
    1105, "HY000",
    "This statement is longer than sql.statement_buffer. Raise that setting, or do not "
    "prepare the statement"};
}

sql_error sql_lost_two_servers() {
  return {
    1105, "HY000",
    "Two servers failed while they executed this statement. It may be the cause: read "
    "their error logs before you repeat it"};
}

} // namespace troupe::router
