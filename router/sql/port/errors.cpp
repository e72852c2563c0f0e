#include "router/sql/port/errors.hpp"

#include "actors/base/containers.hpp"
#include "actors/base/text.hpp"
#include "router/sql/protocol/failures.hpp"

#include <array>

#include <fmt/format.h>

namespace troupe::sql {

namespace {

/// @param info "Rows matched: 1  Changed: 0  Warnings: 1", in any language.
bool has_matched(std::string_view info) {
  const auto first = info.find_first_of("0123456789");
  return first != info.npos && info[first] != '0';
}

} // namespace

bool is_nothing_to_change(const sql_error& x) {
  // No such column, grant, table or routine.
  constexpr auto missing = std::array{1054, 1141, 1146, 1147, 1305, 1403};
  constexpr auto operation_failed = 1396;
  return has_element(missing, x.code)
         || (x.code == operation_failed && has_substring(x.text, "DROP "));
}

bool is_missing_schema(std::uint16_t code) {
  constexpr auto unknown_database = 1049;
  constexpr auto unknown_table = 1146;
  constexpr auto invalid_view = 1356;
  return code == unknown_database || code == unknown_table || code == invalid_view;
}

std::optional<sql_error> failure_of_other_slot(const query_result& x) {
  // A constraint fails only for a row that it has tried to change, and IGNORE makes that a warning.
  const auto has_tried
    = x.failure ? x.failure->state == "23000" : x.affected > 0 || has_matched(x.info);
  if (!has_tried)
    return x.failure;
  return sql_refusal(
    "This would change the key of a row, which then belonged to another slot",
    "Delete the row, and insert it with the new key");
}

sql_error query_interrupted() {
  return {1317, "70100", "Query execution was interrupted"};
}

sql_error out_of_time(bool is_mysql) {
  if (is_mysql)
    return {
      3024, "HY000",
      "Query execution was interrupted, maximum statement execution time exceeded"};
  return {1969, "70100", "Query execution was interrupted (max_statement_time exceeded)"};
}

std::optional<sql_error> failure_before_commit(const sql_error& x) {
  // The table exists, is forbidden, or is missing. Such statements cannot be prepared.
  constexpr auto after_parser = std::array{1050, 1142, 1146, 1295};
  // The syntax, an unknown type, a lost transaction.
  constexpr auto without_commit = std::array{1064, 4161, 1213};
  if (has_element(after_parser, x.code))
    return std::nullopt;
  return has_element(without_commit, x.code)
           ? x
           : may_end_unseen(fmt::format(" ({})", x.text));
}

sql_error may_end_unseen(std::string_view detail) {
  return sql_refusal(
    fmt::format(
      "This statement may end the transaction in only one of its groups{}", detail),
    "Send COMMIT or ROLLBACK before it");
}

sql_error slot_is_hidden() {
  return sql_refusal(
    "This schema is a part of a sharded database", "Use the name of that database");
}

sql_error moved_in_transaction(std::string_view schema) {
  return {
    1213, "40001",
    fmt::format(
      "'{}' has moved to another group during the transaction, which was rolled back. Retry "
      "the transaction",
      schema)};
}

} // namespace troupe::sql
