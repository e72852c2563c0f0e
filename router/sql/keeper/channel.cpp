#include "router/sql/keeper/channel.hpp"

#include "router/sql/protocol/packet.hpp"

#include <fmt/format.h>

namespace troupe::sql {

namespace {

// The mode accepts each value that a table can have.
constexpr auto channel_settings = std::string_view{
  "SET NAMES utf8mb4, character_set_results = binary, time_zone = '+00:00', "
  "sql_mode = 'NO_AUTO_VALUE_ON_ZERO,ALLOW_INVALID_DATES,NO_ENGINE_SUBSTITUTION', "
  "autocommit = 1, completion_type = 'NO_CHAIN', sql_safe_updates = 0, "
  "sql_quote_show_create = 1, sql_select_limit = 18446744073709551615, "
  "max_join_size = 18446744073709551615, foreign_key_checks = 0, unique_checks = 1, "
  "explicit_defaults_for_timestamp = 1, lock_wait_timeout = 1, "
  "innodb_lock_wait_timeout = 1, wait_timeout = 604800, net_write_timeout = 604800, "};

// An annotation would repeat the whole BINLOG statement for each of its events.
constexpr auto mariadb_channel_settings = std::string_view{
  "max_statement_time = 0, check_constraint_checks = 0, binlog_annotate_row_events = 0, "
  "idle_transaction_timeout = 0, idle_readonly_transaction_timeout = 0, "
  "idle_write_transaction_timeout = 0, tx_isolation = 'REPEATABLE-READ', tx_read_only = 0"};

constexpr auto mysql_channel_settings = std::string_view{
  "max_execution_time = 0, information_schema_stats_expiry = 0, "
  "binlog_rows_query_log_events = 0, sql_require_primary_key = 0, "
  "transaction_isolation = 'REPEATABLE-READ', transaction_read_only = 0 "
  "/*!80030 , sql_generate_invisible_primary_key = 0, "
  "show_gipk_in_create_table_and_information_schema = 1 */"};

} // namespace

void channel::send_query(std::string_view statement) {
  send(query_payload(statement), answer_kind::result);
}

query_result channel::receive_well(duration deadline) {
  auto result = receive(deadline);
  if (result.failure)
    throw_error(*result.failure);
  return result;
}

query_result channel::execute(std::string_view statement, duration deadline) {
  send_query(statement);
  return receive(deadline);
}

void channel::reset_settings() {
  run(std::string{channel_settings}.append(
    server().is_mysql ? mysql_channel_settings : mariadb_channel_settings));
}

void channel::seize(std::string_view lock) {
  const auto owner = count_in(value(
    fmt::format("SELECT NULLIF(IS_USED_LOCK({}), CONNECTION_ID())", quoted_text(lock))));
  if (owner != 0) // It may have ended meanwhile, so KILL may fail.
    execute(fmt::format("KILL {}", owner), statement_deadline);
  take_over(lock);
}

std::string name_equals(std::string_view column, std::string_view name) {
  return fmt::format(
    "{0} = {1} AND CAST({0} AS BINARY) = {1}", column, quoted_text(name));
}

} // namespace troupe::sql
