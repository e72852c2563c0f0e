#include "router/sql/supervisor/statements.hpp"

#include <algorithm>
#include <chrono>

namespace troupe::router {

namespace {

// Of an error that a server reports about its replication.
constexpr auto trouble_bytes_max = std::size_t{300};

/// The account with which the server `id` replicates.
std::string account_of(const sql_order_context& in, sql_server_id id) {
  return sql_text(in.user + "_" + std::to_string(id)) + "@'%'";
}

/// Not in the binlog: it is about connections to this server only.
void admit_slaves(const sql_order& x, const sql_order_context& in, sql_script& out) {
  auto refused = std::string{};
  out.statements.emplace_back("SET SESSION sql_log_bin = 0");
  for (const auto& member : in.group->members) {
    if (member.id == x.to)
      continue;
    const auto account = account_of(in, member.id);
    const auto is_admitted = x.slaves.contains(member.id);
    // Creates it if it is missing.
    out.statements.push_back(
      "GRANT REPLICATION SLAVE ON *.* TO " + account + " IDENTIFIED BY "
      + sql_text(in.password));
    out.statements.push_back(
      "ALTER USER " + account + " ACCOUNT " + (is_admitted ? "UNLOCK" : "LOCK"));
    if (is_admitted)
      continue;
    out.statements.push_back("KILL USER " + account);
    refused += (refused.empty() ? "" : ", ")
               + sql_text(in.user + "_" + std::to_string(member.id));
  }
  out.statements.emplace_back("SET SESSION sql_log_bin = 1");
  if (!refused.empty())
    out.until_zero = "SELECT COUNT(*) AS count FROM information_schema.processlist "
                     "WHERE user IN ("
                     + refused + ")";
}

/// The server has logged all that it has applied, so its binlog knows where to go on. That
/// of a fresh copy is empty.
constexpr auto take_position
  = "SET GLOBAL gtid_slave_pos = IF(@@global.gtid_binlog_pos = '', "
    "@@global.gtid_slave_pos, @@global.gtid_binlog_pos)";

/// Only a slave that confirms writes has to have them on its disk at once. Others could not
/// catch up with a busy master.
std::string sync_received(bool at_once) {
  return std::string{"SET GLOBAL sync_relay_log = "} + (at_once ? "1" : "10000");
}

/// A server ignores transactions that have its own server_id. A crashed master may have lost
/// some of its own, which it now gets back. So it has a new one whenever it follows.
std::string take_new_id(const sql_order& x, const sql_order_context& in) {
  constexpr auto ids_max = std::uint64_t{10'000}; // Of members.
  return "SET GLOBAL server_id = " + std::to_string(in.group->epoch * ids_max + x.to);
}

void follow_master(const sql_order& x, const sql_order_context& in, sql_script& out) {
  const auto& master = in.group->find(x.master)->address;
  out.statements = {
    "STOP SLAVE",
    "SET GLOBAL read_only = 1",
    take_new_id(x, in),
    "SET GLOBAL rpl_semi_sync_master_enabled = 0",
    std::string{"SET GLOBAL rpl_semi_sync_slave_enabled = "} + (x.flag ? "1" : "0"),
    sync_received(x.flag),
    take_position,
    "CHANGE MASTER TO MASTER_HOST = " + sql_text(master.host)
      + ", MASTER_PORT = " + std::to_string(master.port) + ", MASTER_USER = "
      + sql_text(in.user + "_" + std::to_string(x.to)) + ", MASTER_PASSWORD = "
      + sql_text(in.password) + ", MASTER_USE_GTID = slave_pos, MASTER_CONNECT_RETRY = 1",
    "START SLAVE"};
}

bool has_one_of(std::string_view text, std::initializer_list<std::string_view> words) {
  return std::ranges::any_of(
    words, [text](std::string_view x) { return text.find(x) != std::string_view::npos; });
}

/// The errors of MariaDB with these numbers stop replication for good.
void read_obstacle(const sql_row& slave, sql_member_facts& out) {
  constexpr auto fatal_master_error = 1236;
  constexpr auto out_of_order = 1950;
  const auto io_error = value_of(slave, "Last_IO_Error");
  const auto sql_error = value_of(slave, "Last_SQL_Error");
  out.trouble = (sql_error.empty() ? io_error : sql_error).substr(0, trouble_bytes_max);
  const auto sql_number = number_of<int>(slave, "Last_SQL_Errno").value_or(0);
  if (!out.receives && number_of<int>(slave, "Last_IO_Errno") == fatal_master_error)
    out.obstacle = has_one_of(io_error, {"purged", "Could not find GTID state"})
                     ? sql_obstacle::purged
                     : sql_obstacle::diverged;
  else if (!out.applies && sql_number == out_of_order)
    out.obstacle = sql_obstacle::diverged;
  else if (!out.applies && sql_number != 0)
    out.obstacle = sql_obstacle::broken;
}

bool is_true(const sql_row& row, std::string_view column) {
  const auto text = value_of(row, column);
  return text == "1" || text == "ON";
}

} // namespace

std::string sql_text(std::string_view x) {
  auto result = std::string{"'"};
  for (const auto character : x) {
    if (character == '\'' || character == '\\')
      result += '\\';
    result += character;
  }
  return result + "'";
}

sql_script script_of(const sql_order& x, const sql_order_context& in) {
  using enum sql_order_kind;
  auto result = sql_script{};
  auto& all = result.statements;
  switch (x.what) {
    case check:
      break;
    case seal:
      all = {"STOP SLAVE IO_THREAD"};
      break;
    case open:
      // mariadb-backup writes this position into a copy until the master has a transaction of
      // its own. After a replay or a restart, it can be too old.
      all = {"STOP SLAVE", "RESET SLAVE ALL", take_position};
      admit_slaves(x, in, result);
      // Before it accepts writes, so that it acknowledges none that only it has.
      all.push_back(
        std::string{"SET GLOBAL rpl_semi_sync_master_enabled = "} + (x.flag ? "1" : "0"));
      all.emplace_back("SET GLOBAL read_only = 0");
      break;
    case close: {
      const auto seconds = std::chrono::ceil<std::chrono::seconds>(in.patience);
      all = {
        "SET SESSION lock_wait_timeout = " + std::to_string(seconds.count()),
        "SET GLOBAL read_only = 1"};
      break;
    }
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
  }
  return result;
}

sql_member_facts read_facts(const sql_row& variables, const sql_row& slave) {
  auto result = sql_member_facts{};
  result.is_read_only = is_true(variables, "read_only");
  result.waits_for_slaves = is_true(variables, "waits");
  result.confirms = is_true(variables, "confirms");
  result.transactions = number_of<std::uint64_t>(variables, "transactions").value_or(0);
  result.applied = sql_position{value_of(variables, "binlog_position")};
  result.applied.add(sql_position{value_of(variables, "slave_position")});
  result.received = result.applied;
  const auto host = value_of(slave, "Master_Host");
  if (host.empty())
    return result;
  result.master
    = actors::address{host, number_of<std::uint16_t>(slave, "Master_Port").value_or(0)};
  const auto io = value_of(slave, "Slave_IO_Running");
  result.receives = io != "No";
  result.is_connected = io == "Yes";
  // Without GTIDs, its node replays what it had received before a restart.
  result.applies = value_of(slave, "Slave_SQL_Running") == "Yes"
                   && value_of(slave, "Using_Gtid") != "No";
  result.received.add(sql_position{value_of(slave, "Gtid_IO_Pos")});
  if (const auto lag = number_of<std::int64_t>(slave, "Seconds_Behind_Master"))
    result.lag = std::chrono::seconds{*lag};
  read_obstacle(slave, result);
  return result;
}

} // namespace troupe::router
