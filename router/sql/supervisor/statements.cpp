#include "router/sql/supervisor/statements.hpp"

#include "actors/base/bytes.hpp"
#include "actors/base/text.hpp"
#include "router/sql/supervisor/accounts.hpp"
#include "router/sql/supervisor/domains.hpp"
#include "router/sql/supervisor/stored_programs.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include <fmt/format.h>

namespace troupe::sql {

namespace {

// A server with event_scheduler=DISABLED refuses any change of it.
constexpr auto stop_scheduler
  = "IF @@global.event_scheduler = 'ON' THEN SET GLOBAL event_scheduler = OFF; END IF";

/// Not in the binlog: it is about connections to this server only.
void admit_slaves(
  const server_command& x, const command_context& in, command_script& out) {
  out.statements.emplace_back("SET SESSION sql_log_bin = 0");
  for (const auto& member : in.group->members) {
    if (member.id == x.to)
      continue;
    const auto account = replication_user(in, member.id) + "@'%'";
    const auto is_admitted = x.slaves.contains(member.id);
    // Creates it if it is missing.
    out.statements.push_back(
      "GRANT REPLICATION SLAVE ON *.* TO " + account + " IDENTIFIED BY "
      + quote_text(in.password));
    out.statements.push_back(
      "ALTER USER " + account + " ACCOUNT " + (is_admitted ? "UNLOCK" : "LOCK"));
    if (!is_admitted)
      out.statements.push_back("KILL USER " + account);
  }
  out.statements.emplace_back("SET SESSION sql_log_bin = 1");
  out.until_zero = count_refused(x, in);
}

/// The server has logged all that it has applied, so its binlog knows where to go on. That
/// of a copy may lack domains. The pattern finds a GTID whose domain occurs again later.
constexpr auto take_position
  = "SET GLOBAL gtid_slave_pos = TRIM(BOTH ',' FROM REGEXP_REPLACE("
    "CONCAT(@@global.gtid_slave_pos, ',', @@global.gtid_binlog_pos), "
    R"('(?<![^,])([0-9]+)-[0-9]+-[0-9]+,(?=(.*,)?\\1-)', '')))";

void follow_master(
  const server_command& x, const command_context& in, command_script& out) {
  const auto& master = in.group->find(x.master)->address;
  out.statements = {
    "STOP SLAVE",
    "SET GLOBAL read_only = 1",
    take_new_id(x, in),
    "SET GLOBAL rpl_semi_sync_master_enabled = 0",
    std::string{"SET GLOBAL rpl_semi_sync_slave_enabled = "} + (x.flag ? "1" : "0"),
    sync_received(x.flag),
    take_position,
    "CHANGE MASTER TO MASTER_HOST = " + quote_text(master.host) + ", MASTER_PORT = "
      + std::to_string(master.port) + ", MASTER_USER = " + replication_user(in, x.to)
      + ", MASTER_PASSWORD = " + quote_text(in.password)
      + ", MASTER_USE_GTID = slave_pos, MASTER_CONNECT_RETRY = 1"
      + (in.uses_tls ? ", MASTER_SSL = 1" : ""),
    "START SLAVE"};
  if (x.ends_clients) // After `read_only`, and before commits stop waiting.
    out.statements.insert(out.statements.begin() + 2, end_clients_script());
}

void open_server(
  const server_command& x, const command_context& in, command_script& out) {
  auto& all = out.statements;
  // mariadb-backup writes this position into a copy until the master has a transaction of
  // its own. After a replay or a restart, it can be too old.
  all = {"STOP SLAVE", "RESET SLAVE ALL", take_position, take_new_id(x, in)};
  correct_settings(x, out);
  admit_slaves(x, in, out);
  all.insert(
    all.end(),
    {"SET SESSION sql_log_bin = 0", take_events(), "SET SESSION sql_log_bin = 1"});
  // Before it accepts writes, so that it acknowledges none that only it has.
  all.push_back(
    std::string{"SET GLOBAL rpl_semi_sync_master_enabled = "} + (x.flag ? "1" : "0"));
  all.emplace_back("SET GLOBAL read_only = 0");
  if (in.group->runs_events)
    all.emplace_back("SET GLOBAL event_scheduler = ON");
}

/// The events stop after `read_only`, because that can fail and the server stay the master.
void close_server(
  const server_command& x, const command_context& in, command_script& out) {
  auto& all = out.statements;
  all.push_back(limit_lock_waits(in));
  if (x.ends_clients)
    all.push_back(list_events());
  all.emplace_back("SET GLOBAL read_only = 1");
  all.emplace_back(stop_scheduler);
  if (x.ends_clients)
    all.push_back(end_clients_script());
}

/// The errors of MariaDB with these numbers stop replication for good.
void read_obstacle(const sql_row& slave, member_info& out) {
  constexpr auto fatal_master_error = 1236;
  constexpr auto out_of_order = 1950;
  const auto io_error = value_of(slave, "Last_IO_Error");
  const auto sql_number = number_of<int>(slave, "Last_SQL_Errno").value_or(0);
  if (!out.receives && number_of<int>(slave, "Last_IO_Errno") == fatal_master_error)
    out.obstacle = has_substring(io_error, "purged")
                       || has_substring(io_error, "Could not find GTID state")
                     ? sql::obstacle::purged
                     : sql::obstacle::diverged;
  else if (!out.applies && sql_number == out_of_order)
    out.obstacle = sql::obstacle::diverged;
  else if (!out.applies && sql_number != 0)
    out.obstacle = sql::obstacle::broken;
}

command_script mariadb_script_of(const server_command& x, const command_context& in) {
  using enum command_kind;
  auto result = command_script{};
  auto& all = result.statements;
  switch (x.what) {
    case check:
      break;
    case seal:
      all = {"STOP SLAVE IO_THREAD"};
      break;
    case open:
      open_server(x, in, result);
      break;
    case close:
      close_server(x, in, result);
      break;
    case admit:
      admit_slaves(x, in, result);
      break;
    case follow:
      follow_master(x, in, result);
      break;
    case confirm: // The other thread runs on, so the relay log is kept.
      all = {
        sync_received(true), "SET GLOBAL rpl_semi_sync_slave_enabled = 1",
        "STOP SLAVE IO_THREAD", "START SLAVE IO_THREAD"};
      break;
    case wait_for_slaves:
      all = {"SET GLOBAL rpl_semi_sync_master_enabled = 1"};
      break;
    case go_alone:
      all = {"SET GLOBAL rpl_semi_sync_master_enabled = 0"};
      break;
    case dismiss:
      all
        = {"STOP SLAVE", "RESET SLAVE ALL", "SET GLOBAL rpl_semi_sync_slave_enabled = 0"};
      break;
    case acknowledge:
      all = {"SET @rpl_semi_sync_slave = 1, @mariadb_slave_capability = 4, "
             "@master_binlog_checksum = @@global.binlog_checksum"};
      result.last_command = binlog_request(x.up_to);
      break;
    case stop_events:
      all = {stop_scheduler};
      break;
    case adopt:
      all = set_globals(x.globals);
      break;
    case take_domain:
      all = {
        take_new_id(x, in),
        fmt::format(
          "SET GLOBAL gtid_domain_id = {0}, SESSION gtid_domain_id = {0}",
          in.group->domain),
        end_clients_script()};
      break;
    case repair:
      all = repair_accounts(in);
      break;
    case conform:
      correct_settings(x, result);
      break;
  }
  return result;
}

std::string mariadb_variables_query() {
  return "SELECT @@global.gtid_binlog_pos AS binlog_position, "
         "@@global.gtid_slave_pos AS slave_position, @@global.gtid_domain_id AS domain, "
         + common_columns(sql_dialect::mariadb);
}

member_info read_mariadb_info(const sql_row& variables, const sql_row& slave) {
  auto result = read_common_info(variables);
  result.domain = number_of<std::uint32_t>(variables, "domain").value_or(0);
  result.applied = position{value_of(variables, "binlog_position")};
  result.applied.add(position{value_of(variables, "slave_position")});

  if (!read_slave_status(slave, "Master", "Slave", result))
    return result;
  // Without GTIDs, its node replays what it had received before a restart.
  result.applies = value_of(slave, "Slave_SQL_Running") == "Yes"
                   && value_of(slave, "Using_Gtid") != "No";
  result.received.add(position{value_of(slave, "Gtid_IO_Pos")});
  read_obstacle(slave, result);
  return result;
}

} // namespace

std::string quote_text(std::string_view x) {
  auto result = std::string{"'"};
  for (const auto character : x) {
    if (character == '\'' || character == '\\')
      result += '\\';
    result += character;
  }
  return result + "'";
}

command_script script_of(const server_command& x, const command_context& in) {
  return in.group->dialect == sql_dialect::mysql ? mysql_script_of(x, in)
                                                 : mariadb_script_of(x, in);
}

queries queries_of(sql_dialect x) {
  if (x == sql_dialect::mysql)
    return mysql_queries();
  return {
    std::string{session_settings}, mariadb_variables_query(), "SHOW SLAVE STATUS",
    heartbeat_script(), next_heartbeat_script()};
}

member_info read_info(
  sql_dialect x, const sql_row& variables, const sql_row& slave, const sql_row& binlog) {
  auto result = x == sql_dialect::mysql ? read_mysql_info(variables, slave)
                                        : read_mariadb_info(variables, slave);
  result.wrong_settings = wrong_settings_in(x, {variables, slave, binlog});
  for (const auto& each : result.wrong_settings)
    result.conforms = result.conforms && each.wanted.remedy != sql::remedy::set;
  return result;
}

// -- common to MariaDB and MySQL

std::string replication_user(const command_context& in, member_id id) {
  return quote_text(fmt::format("{}_{}", in.user, id));
}

std::string count_refused(const server_command& x, const command_context& in) {
  auto refused = std::vector<std::string>{};
  for (const auto& member : in.group->members)
    if (member.id != x.to && !x.slaves.contains(member.id))
      refused.push_back(replication_user(in, member.id));
  if (refused.empty())
    return {};
  return fmt::format(
    "SELECT COUNT(*) AS count FROM information_schema.processlist WHERE user IN ({})",
    fmt::join(refused, ", "));
}

std::string sync_received(bool at_once) {
  return fmt::format("SET GLOBAL sync_relay_log = {}", at_once ? 1 : 10'000);
}

std::string take_new_id(const server_command& x, const command_context& in) {
  return fmt::format(
    "SET GLOBAL server_id = {}", server_id_of(in.group->domain, x.to, in.group->epoch));
}

std::string limit_lock_waits(const command_context& in) {
  using std::chrono::seconds;
  const auto timeout
    = std::clamp(std::chrono::ceil<seconds>(in.timeout), seconds{1}, seconds{3});
  return fmt::format(
    "SET SESSION lock_wait_timeout = {0}, innodb_lock_wait_timeout = {0}",
    timeout.count());
}

// Source: COM_BINLOG_DUMP, which is `[0x12][u32 offset][u16 flags][u32 server_id][file]`,
// little-endian. The flag 1 ends it at the binlog's end.
std::string binlog_request(const binlog_place& place) {
  const auto offset = std::min<std::uint64_t>(place.offset, 0xffff'ffffU);
  auto result = std::string{"\x12"};
  append_little_endian(result, offset, 4);
  return result + std::string{1, 0, 0, 0, 0, 0} + place.file;
}

// DROP USER also removes an account that is only in the tables, or only in memory. Its connections
// stay.
std::vector<std::string> repair_accounts(const command_context& in) {
  auto result = std::vector{
    limit_lock_waits(in), account_repair(in.group->dialect, in.user, in.password)};
  for (const auto& x : in.group->members)
    result.push_back(
      fmt::format("DROP USER IF EXISTS {}@'%'", replication_user(in, x.id)));
  result.emplace_back("SET SESSION sql_log_bin = 1");
  return result;
}

void correct_settings(const server_command& x, command_script& out) {
  auto values = global_values{};
  for (const auto& each : x.wrong_settings)
    if (each.wanted.remedy == sql::remedy::set)
      values.emplace(each.wanted.name, each.wanted.value);
  for (auto& each : set_globals(values))
    out.statements.push_back(std::move(each));
}

// A server computes all status variables for each table that a query names, so there is one.
// It is a subquery, because beside an aggregate MariaDB returns 0 for each boolean variable.
std::string common_columns(sql_dialect x) {
  const auto is_mysql = x == sql_dialect::mysql;
  return fmt::format(
    "@@global.read_only AS read_only, @@global.server_id AS id, "
    "@@global.rpl_semi_sync_{0}_enabled AS waits, @@global.rpl_semi_sync_{1}_enabled AS confirms, "
    "@@global.event_scheduler AS runs_events, "
    "(SELECT COUNT(*) FROM information_schema.innodb_trx) AS transactions, "
    "counts.*{4}, {5} FROM (SELECT "
    "{2}wait_sessions'{3} AS waiting_commits, {2}yes_tx'{3} AS confirmed_commits, "
    "{2}no_tx'{3} AS unconfirmed_commits, {2}clients'{3} AS confirming_slaves, "
    "{2}status'{3} AS waits_now FROM {6}_schema.global_status "
    "WHERE variable_name LIKE 'Rpl_semi_sync_{0}%') AS counts",
    is_mysql ? "source" : "master", is_mysql ? "replica" : "slave",
    "MAX(IF(variable_name LIKE '%", ", variable_value, NULL))", global_columns(x),
    precondition_columns(x), is_mysql ? "performance" : "information");
}

member_info read_common_info(const sql_row& variables) {
  const auto is_true = [&variables](std::string_view column) {
    const auto text = value_of(variables, column);
    return text == "1" || text == "ON";
  };
  const auto count = [&variables](std::string_view column) {
    return number_of<std::uint64_t>(variables, column).value_or(0);
  };
  auto result = member_info{};
  result.is_read_only = is_true("read_only");
  result.waits_for_slaves = is_true("waits");
  result.confirms = is_true("confirms");
  result.transactions = count("transactions");
  result.waiting_commits = count("waiting_commits");
  result.confirmed_commits = count("confirmed_commits");
  result.runs_events = is_true("runs_events");
  result.conforms = value_of(variables, "conforms") != "0";
  result.server_id = number_of<std::uint32_t>(variables, "id").value_or(0);
  result.confirming_slaves = count("confirming_slaves");
  result.unconfirmed_commits = count("unconfirmed_commits");
  result.has_given_up
    = result.waits_for_slaves && value_of(variables, "waits_now") == "OFF";
  result.version = value_of(variables, "version");
  result.globals = read_globals(variables);
  return result;
}

bool read_slave_status(
  const sql_row& row, const std::string& master, const std::string& slave,
  member_info& out) {
  constexpr auto failure_bytes_max = std::size_t{300};
  out.received = out.applied;
  const auto host = value_of(row, master + "_Host");
  if (host.empty())
    return false;
  out.master
    = actors::address{host, number_of<std::uint16_t>(row, master + "_Port").value_or(0)};
  const auto io = value_of(row, slave + "_IO_Running");
  out.receives = io != "No";
  out.is_connected = io == "Yes";
  out.is_denied
    = !out.is_connected
      && is_account_error(number_of<std::uint16_t>(row, "Last_IO_Errno").value_or(0));
  out.read_up_to = {
    value_of(row, master + "_Log_File"),
    number_of<std::uint64_t>(row, "Read_" + master + "_Log_Pos").value_or(0)};
  if (const auto lag = number_of<std::int64_t>(row, "Seconds_Behind_" + master))
    out.lag = std::chrono::seconds{*lag};
  const auto text = value_of(row, "Last_SQL_Error");
  out.failure
    = (text.empty() ? value_of(row, "Last_IO_Error") : text).substr(0, failure_bytes_max);
  return true;
}

} // namespace troupe::sql
