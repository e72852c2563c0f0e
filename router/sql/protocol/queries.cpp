#include "router/sql/protocol/queries.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include <fmt/format.h>

namespace troupe::sql {

namespace {

// Of an error that a server reports about its replication.
constexpr std::size_t failure_bytes_max = 200;

constexpr auto mariadb_info_text = std::string_view{
  "SELECT @@global.read_only AS read_only, @@global.server_id AS id, "
  "@@global.gtid_current_pos AS position, @@global.proxy_protocol_networks AS proxies, "
  "SUBSTRING_INDEX(USER(), '@', -1) AS own_host, "
  "CONCAT('lower_case_table_names=', @@global.lower_case_table_names, "
  "' and the system time zone ', TIME_FORMAT(TIMEDIFF(CONVERT_TZ(UTC_TIMESTAMP(), "
  "'+00:00', 'SYSTEM'), UTC_TIMESTAMP()), '%H:%i')) AS fixed_settings, "
  "(SELECT SUM(variable_value) FROM information_schema.global_status WHERE variable_name "
  "IN ('COM_CREATE_VIEW', 'COM_DROP_VIEW', 'COM_RENAME_TABLE', 'COM_ALTER_TABLE', "
  "'COM_DROP_TABLE', 'COM_CREATE_FUNCTION', 'COM_CREATE_PROCEDURE')) AS definitions"};

// An ordinary account may not set max_error_count for its session.
constexpr auto mysql_info_text = std::string_view{
  "SELECT @@global.read_only AS read_only, @@global.super_read_only AS super_read_only, "
  "@@global.server_id AS id, @@global.gtid_executed AS position, "
  "@@global.gtid_mode AS gtid_mode, "
  "CONCAT('lower_case_table_names=', @@global.lower_case_table_names, "
  "', max_error_count=', @@global.max_error_count, "
  "', default_collation_for_utf8mb4=', @@global.default_collation_for_utf8mb4, "
  "' and the system time zone ', TIME_FORMAT(TIMEDIFF(CONVERT_TZ(UTC_TIMESTAMP(), "
  "'+00:00', 'SYSTEM'), UTC_TIMESTAMP()), '%H:%i')) AS fixed_settings"};

/// Why a slave does not replicate, in one line.
std::string failure_in(const sql_row& row, sql_dialect dialect) {
  for (const auto* const column : {"Last_SQL_Error", "Last_IO_Error"})
    if (const auto text = value_of(row, column); !text.empty())
      return text.substr(0, std::min(text.find('\n'), failure_bytes_max));
  return dialect == sql_dialect::mysql ? "its threads are stopped; use START REPLICA"
                                       : "its threads are stopped; use START SLAVE";
}

// After a wrong guess a read is repeated. These bound the share of such reads.
constexpr std::size_t steady_repeats_min = 16;
constexpr auto steady_age_max = std::chrono::milliseconds{50};

std::optional<position> newest_in(std::string_view answer) {
  const auto rows = read_sql_rows(answer);
  const auto text = rows && !rows->empty() ? value_of(rows->front(), "p") : std::string{};
  if (!text.starts_with("0;") && !text.starts_with("OFF;"))
    return std::nullopt;
  const auto both = std::string_view{text}.substr(text.find(';') + 1);
  const auto gap = both.find(';');
  auto result = position{both.substr(0, gap)};
  result.add(position{both.substr(gap + 1)});
  return result;
}

} // namespace

std::string_view info_query(sql_dialect x) {
  return x == sql_dialect::mysql ? mysql_info_text : mariadb_info_text;
}

server_info
read_server_info(const sql_row& row, sql_dialect dialect, std::string version) {
  const auto read_only = value_of(row, "read_only");
  auto result = server_info{
    .version = std::move(version),
    .id = number_of<std::uint32_t>(row, "id").value_or(0),
    .is_read_only = read_only != "0" && read_only != "OFF",
    .position = sql::position{value_of(row, "position")},
    .fixed_settings = value_of(row, "fixed_settings"),
    .dialect = dialect,
    .stops_administrators = value_of(row, "super_read_only") == "1"};
  if (const auto mode = value_of(row, "gtid_mode"); !mode.empty() && mode != "ON")
    result.unsupported = fmt::format(
      "it has gtid_mode={}, so troupe cannot tell which writes a slave has; set "
      "enforce_gtid_consistency=ON and gtid_mode=ON",
      mode);
  return result;
}

std::string_view replication_query(sql_dialect x) {
  return x == sql_dialect::mysql ? "SHOW REPLICA STATUS" : "SHOW ALL SLAVES STATUS";
}

void read_replication(const std::vector<sql_row>& rows, server_info& to) {
  const auto is_mysql = to.dialect == sql_dialect::mysql;
  const auto* source = is_mysql ? "Source_Server_Id" : "Master_Server_Id";
  const auto* behind = is_mysql ? "Seconds_Behind_Source" : "Seconds_Behind_Master";
  to.is_slave = !rows.empty();
  to.failure = "it has no master";
  if (to.is_slave)
    to.lag = duration{0};
  for (const auto& row : rows)
    if (const auto id = number_of<std::uint32_t>(row, source).value_or(0))
      to.sources.push_back(id); // 0: it has not connected yet.
  for (const auto& row : rows) {
    const auto seconds = number_of<std::int64_t>(row, behind);
    if (!seconds) {
      to.lag.reset();
      to.failure = failure_in(row, to.dialect);
      break;
    }
    to.lag = std::max(*to.lag, duration{std::chrono::seconds{*seconds}});
  }
}

std::string_view replication_right(sql_dialect x) {
  return x == sql_dialect::mysql ? "REPLICATION CLIENT" : "SLAVE MONITOR";
}

std::string_view mysql_definitions_query() {
  return "SHOW GLOBAL STATUS WHERE Variable_name IN ('Com_create_view', 'Com_drop_view', "
         "'Com_rename_table', 'Com_alter_table', 'Com_drop_table', 'Com_create_procedure')";
}

std::string defaults_query(sql_dialect x) {
  return fmt::format(
    "SELECT @@read_only AS ro, @@global.autocommit AS commits, @@global.sql_mode AS modes, "
    "@@global.init_connect AS init, @@global.session_track_system_variables AS variables, "
    "@@global.session_track_schema AS db, @@global.session_track_state_change AS state{}",
    x == sql_dialect::mysql ? ", @@global.session_track_gtids AS gtids" : "");
}

std::string wait_query(sql_dialect dialect, const position& x, duration within) {
  const auto seconds = std::chrono::duration<double>{within}.count();
  if (dialect == sql_dialect::mariadb)
    return fmt::format(
      "SELECT MASTER_GTID_WAIT('{}', {:f}) AS late LIMIT 1", to_string(x), seconds);
  // With 0, MySQL would wait for ever.
  return fmt::format(
    "SELECT WAIT_FOR_EXECUTED_GTID_SET('{}', {:f}) AS late LIMIT 1", to_string(x),
    std::max(seconds, 0.001));
}

// A trigger that reads an unknown variable makes one that is NULL.
std::string mysql_hidden_query(std::uint32_t connection) {
  return fmt::format(
    "SELECT PS_THREAD_ID({0}) AS thread, (SELECT COUNT(*) FROM "
    "performance_schema.user_variables_by_thread WHERE THREAD_ID = PS_THREAD_ID({0}) AND "
    "VARIABLE_VALUE IS NOT NULL AND VARIABLE_NAME NOT IN ('troupe_reads', "
    "'troupe_transactions')) + (SELECT COUNT(*) FROM performance_schema.metadata_locks WHERE "
    "OBJECT_TYPE = 'USER LEVEL LOCK' AND OWNER_THREAD_ID = PS_THREAD_ID({0})) AS hidden",
    connection == 0 ? "CONNECTION_ID()" : std::to_string(connection));
}

bool has_nothing_hidden(const std::optional<std::vector<sql_row>>& rows) {
  return rows && !rows->empty() && !value_of(rows->front(), "thread").empty()
         && value_of(rows->front(), "hidden") == "0";
}

// -- the position of the master

const position* master_position::read(std::string_view answer, time_point now) {
  read_at_ = now;
  if (answer != answer_) {
    answer_ = answer;
    position_ = newest_in(answer);
    repeats_ = 0;
  } else {
    ++repeats_;
  }
  return position_ ? &*position_ : nullptr;
}

const position* master_position::steady(time_point now) const {
  const auto is_steady
    = repeats_ >= steady_repeats_min && now - read_at_ <= steady_age_max;
  return position_ && is_steady ? &*position_ : nullptr;
}

} // namespace troupe::sql
