
#include "actors/base/text.hpp"
#include "router/sql/supervisor/statements.hpp"
#include "router/sql/supervisor/stored_programs.hpp"

#include <cstddef>
#include <cstdint>

#include <fmt/format.h>

namespace troupe::sql {

namespace {

// Other channels are not those of the supervisor.
constexpr auto stop_replica = "STOP REPLICA FOR CHANNEL ''";
constexpr auto reset_replica = "RESET REPLICA ALL FOR CHANNEL ''";
constexpr auto stop_receiver = "STOP REPLICA IO_THREAD FOR CHANNEL ''";

// A server with event_scheduler=DISABLED refuses any change of it.
constexpr auto end_scheduler = "SELECT 'SET GLOBAL event_scheduler = OFF' AS statement "
                               "WHERE @@global.event_scheduler = 'ON'";

// KILL closes the socket before it returns, so the client gets no further answer.
constexpr auto kill_clients
  = "SELECT CONCAT('KILL ', id) AS statement FROM information_schema.processlist "
    "WHERE id <> CONNECTION_ID() AND user <> 'system user' "
    "AND command NOT IN ('Binlog Dump', 'Binlog Dump GTID', 'Daemon')";

// A server refuses this while it applies the writes of a master.
constexpr auto format_of_rows = "SET GLOBAL binlog_format = 'ROW'";

std::string persisted_options() {
  auto names
    = std::string{"'read_only', 'super_read_only', 'server_id', 'event_scheduler'"};
  for (const auto& x : preconditions(sql_dialect::mysql))
    names += ", " + quote_text(x.name);
  return fmt::format(
    "FROM performance_schema.persisted_variables WHERE variable_name LIKE 'rpl_semi_sync%' "
    "OR variable_name IN ({})",
    names);
}

// -- events: see `stored_programs.hpp`

// Writes nothing to the binlog if the list is right.
constexpr auto list_disabled_events = std::string_view{
  "DELETE FROM mysql.troupe_disabled_events WHERE (db, name) NOT IN (SELECT event_schema, "
  "event_name FROM information_schema.events WHERE status <> 'ENABLED'); "
  "INSERT IGNORE INTO mysql.troupe_disabled_events SELECT event_schema, event_name "
  "FROM information_schema.events WHERE status <> 'ENABLED'"};

// ALTER EVENT replaces the definer and the character sets by those of the session. The
// statement itself is in UTF-8, which matters if a name has other characters than ASCII.
constexpr auto restore_events = std::string_view{R"(SELECT CONCAT(
  'SET collation_connection = ', QUOTE(e.collation_connection), ', character_set_client = ',
  QUOTE(IF(CONCAT(e.definer, e.event_schema, e.event_name) REGEXP '^[ -~]*$'
    OR e.character_set_client LIKE 'utf8%', e.character_set_client, 'utf8mb4')),
  '; ALTER DEFINER = ', QUOTE(LEFT(e.definer,
    CHAR_LENGTH(e.definer) - CHAR_LENGTH(SUBSTRING_INDEX(e.definer, '@', -1)) - 1)),
  '@', QUOTE(SUBSTRING_INDEX(e.definer, '@', -1)),
  ' EVENT `', REPLACE(e.event_schema, '`', '``'), '`.`', REPLACE(e.event_name, '`', '``'),
  '` ', IF(d.db IS NULL, 'ENABLE', 'DISABLE')) AS statement
FROM information_schema.events e LEFT JOIN mysql.troupe_disabled_events d
  ON d.db = e.event_schema AND d.name = e.event_name
WHERE e.status <> IF(d.db IS NULL, 'ENABLED', 'DISABLED')
  AND EXISTS (SELECT 1 FROM mysql.troupe_heartbeat))"};

/// `CREATE TABLE IF NOT EXISTS` would get into the binlog each time.
std::string create_if_missing(const own_table& x) {
  return fmt::format(
    "SET @troupe = IF(EXISTS (SELECT 1 FROM information_schema.tables WHERE table_schema = "
    "'mysql' AND table_name = {}), 'DO 0', {}); PREPARE troupe FROM @troupe; EXECUTE troupe",
    quote_text(x.name), quote_text(creation_of(x)));
}

// -- commands

std::string optional_statement(std::string_view x) {
  return fmt::format("{}{}", may_fail_mark, x);
}

std::string set_waiting(bool yes) {
  return fmt::format("SET GLOBAL rpl_semi_sync_source_enabled = {:d}", yes);
}

std::string set_confirming(bool yes) {
  return fmt::format("SET GLOBAL rpl_semi_sync_replica_enabled = {:d}", yes);
}

/// SOURCE_PASSWORD takes at most 32 bytes.
std::string_view replica_password(std::string_view x) {
  auto size = std::size_t{32};
  while (size > 0 && size < x.size()
         && (static_cast<std::uint8_t>(x[size]) & 0xc0U) == 0x80U)
    --size; // It is within a character of UTF-8.
  return x.substr(0, size);
}

/// Not in the binlog: it is about connections to this server only.
/// @pre `super_read_only` is off.
void admit_replicas(
  const server_command& x, const command_context& in, command_script& out) {
  auto& all = out.statements;
  all.insert(all.end(), {limit_lock_waits(in), "SET SESSION sql_log_bin = 0"});
  const auto identified = mysql_identified_by(replica_password(in.password));
  for (const auto& member : in.group->members) {
    if (member.id == x.to)
      continue;
    const auto user = replication_user(in, member.id);
    const auto is_admitted = x.slaves.contains(member.id);
    all.insert(
      all.end(),
      {fmt::format("CREATE USER IF NOT EXISTS {}@'%' {} ACCOUNT LOCK", user, identified),
       fmt::format("GRANT REPLICATION SLAVE ON *.* TO {}@'%'", user),
       fmt::format(
         "ALTER USER {}@'%' {} ACCOUNT {}", user, identified,
         is_admitted ? "UNLOCK" : "LOCK")});
    if (!is_admitted)
      all.push_back(fmt::format(
        "SELECT CONCAT('KILL ', id) AS statement FROM information_schema.processlist "
        "WHERE user = {}",
        user));
  }
  all.emplace_back("SET SESSION sql_log_bin = 1");
  out.until_zero = count_refused(x, in);
}

/// Accounts and events change only without `super_read_only`. Then administrators can write,
/// so the server has to wait for slaves before.
void open_source(
  const server_command& x, const command_context& in, command_script& out) {
  auto& all = out.statements;
  all = {stop_replica, reset_replica, format_of_rows, take_new_id(x, in)};
  correct_settings(x, out);
  all.insert(all.end(), {set_waiting(x.flag), "SET GLOBAL super_read_only = 0"});
  admit_replicas(x, in, out);
  all.insert(
    all.end(),
    {"SET SESSION sql_log_bin = 0", optional_statement(restore_events),
     "SET NAMES utf8mb4, SESSION sql_log_bin = 1", "SET GLOBAL read_only = 0"});
  if (in.group->runs_events)
    all.emplace_back("SET GLOBAL event_scheduler = ON");
}

/// `super_read_only` waits for the commits in progress, and stops administrators too.
void close_source(
  const server_command& x, const command_context& in, command_script& out) {
  auto& all = out.statements;
  all.push_back(limit_lock_waits(in));
  if (x.ends_clients)
    all.push_back(optional_statement(list_disabled_events));
  all.insert(all.end(), {"SET GLOBAL super_read_only = 1", end_scheduler});
  if (x.ends_clients)
    all.emplace_back(kill_clients);
}

/// A server that has only `read_only` may have commits of administrators that wait. They
/// would get OK when it stops waiting, and until then they hold up `super_read_only`.
void follow_source(
  const server_command& x, const command_context& in, command_script& out) {
  const auto& master = in.group->find(x.master)->address;
  auto& all = out.statements;
  all = {limit_lock_waits(in), stop_replica, "SET GLOBAL read_only = 1"};
  if (x.ends_clients)
    all.emplace_back(kill_clients);
  all.insert(
    all.end(),
    {set_waiting(false), "SET GLOBAL super_read_only = 1", take_new_id(x, in),
     set_confirming(x.flag), sync_received(x.flag), reset_replica,
     fmt::format(
       "CHANGE REPLICATION SOURCE TO SOURCE_HOST = {}, SOURCE_PORT = {}, SOURCE_USER = {}, "
       "SOURCE_PASSWORD = {}, SOURCE_AUTO_POSITION = 1, SOURCE_CONNECT_RETRY = 1, "
       "SOURCE_RETRY_COUNT = 0, GET_SOURCE_PUBLIC_KEY = 1, SOURCE_SSL = {:d} FOR CHANNEL ''",
       quote_text(master.host), master.port, replication_user(in, x.to),
       quote_text(replica_password(in.password)), in.uses_tls),
     "START REPLICA FOR CHANNEL ''"});
}

// -- state

/// `gtid_owned` has `#THREAD` after each number.
position without_owners(std::string_view owned) {
  auto text = std::string{};
  auto is_owner = false;
  for (const auto character : owned) {
    is_owner = character == '#' || (is_owner && is_digit(character));
    if (!is_owner)
      text += character;
  }
  return position{text};
}

/// The errors of MySQL with these numbers stop replication for good.
obstacle obstacle_in(const sql_row& replica, const member_info& info) {
  constexpr auto fatal_source_error = 13114;
  // A crash has interrupted the last event. The next `follow` deletes the relay log.
  constexpr auto unreadable_relay_log = 13121;
  const auto io_error = value_of(replica, "Last_IO_Error");
  if (!info.receives && number_of<int>(replica, "Last_IO_Errno") == fatal_source_error) {
    if (has_substring(io_error, "purged"))
      return obstacle::purged;
    return has_substring(io_error, "more GTIDs") ? obstacle::diverged : obstacle::broken;
  }
  const auto number = number_of<int>(replica, "Last_SQL_Errno").value_or(0);
  return !info.applies && number != 0 && number != unreadable_relay_log ? obstacle::broken
                                                                        : obstacle::none;
}

} // namespace

command_script mysql_script_of(const server_command& x, const command_context& in) {
  using enum command_kind;
  auto result = command_script{};
  auto& all = result.statements;
  switch (x.what) {
    case check:
    case take_domain: // Its GTIDs have the UUID of the server instead.
      break;
    case seal:
      all = {stop_receiver};
      break;
    case open:
      open_source(x, in, result);
      break;
    case close:
      close_source(x, in, result);
      break;
    case admit:
      admit_replicas(x, in, result);
      break;
    case follow:
      follow_source(x, in, result);
      break;
    case confirm:
      all = {
        sync_received(true), set_confirming(true), stop_receiver,
        "START REPLICA IO_THREAD FOR CHANNEL ''"};
      break;
    case wait_for_slaves:
    case go_alone:
      all = {set_waiting(x.what == wait_for_slaves)};
      break;
    case dismiss:
      all = {stop_replica, reset_replica, set_confirming(false)};
      break;
    case acknowledge: // A request by GTIDs, as slaves make it, would confirm nothing.
      all = {"SET @rpl_semi_sync_replica = 1, "
             "@source_binlog_checksum = @@global.binlog_checksum"};
      result.last_command = binlog_request(x.up_to);
      break;
    case stop_events:
      all = {end_scheduler};
      break;
    case adopt:
      all = set_globals(x.globals);
      break;
    case repair:
      all = repair_accounts(in);
      all.emplace_back("SET GLOBAL super_read_only = @@global.read_only");
      break;
    case conform:
      all = {limit_lock_waits(in), mysql_persisted_query()};
      correct_settings(x, result);
      if (x.to != in.group->master)
        all.emplace_back("SET GLOBAL super_read_only = 1");
      break;
  }
  return result;
}

queries mysql_queries() {
  auto result = queries{};
  result.settings
    = "SET SESSION sql_mode = '', autocommit = 1, sql_safe_updates = 0, "
      "transaction_read_only = 0, transaction_isolation = 'READ-COMMITTED', "
      "max_execution_time = 0, completion_type = 'NO_CHAIN', "
      "sql_select_limit = 18446744073709551615, max_join_size = 18446744073709551615";
  // A commit passes from `gtid_owned` to `gtid_executed`. In whatever order the server reads
  // the three columns, one of them has it.
  result.variables = fmt::format(
    "SELECT @@global.gtid_executed AS executed, @@global.gtid_owned AS owned, "
    "@@global.gtid_executed AS executed_again, @@global.read_only = @@global.super_read_only "
    "AND NOT EXISTS (SELECT 1 {}) AS conforms, @@global.gtid_purged AS purged, {}",
    persisted_options(), common_columns(sql_dialect::mysql));
  result.slave = "SHOW REPLICA STATUS FOR CHANNEL ''";
  result.heartbeat = fmt::format(
    "{}; {}; {}; INSERT INTO mysql.troupe_heartbeat VALUES (1, 1) "
    "ON DUPLICATE KEY UPDATE beats = beats + 1",
    create_if_missing(own_tables[0]), create_if_missing(own_tables[1]),
    list_disabled_events);
  result.next_heartbeat = fmt::format(
    "{}; UPDATE mysql.troupe_heartbeat SET beats = beats + 1 WHERE id = 1",
    list_disabled_events);
  return result;
}

member_info read_mysql_info(const sql_row& variables, const sql_row& replica) {
  auto result = read_common_info(variables);
  result.applied = position{value_of(variables, "executed")};
  result.applied.add(position{value_of(variables, "executed_again")});
  result.purged = position{value_of(variables, "purged")};
  // Commits that wait for a slave are in the binlog, but do not count as executed.
  if (!result.is_read_only)
    result.applied.add(without_owners(value_of(variables, "owned")));
  if (!read_slave_status(replica, "Source", "Replica", result))
    return result;
  result.applies
    = value_of(replica, "Replica_SQL_Running") == "Yes" && result.server_id != replay_id;
  // It has only complete transactions, also after a crash.
  result.received.add(position{value_of(replica, "Retrieved_Gtid_Set")});
  result.obstacle = obstacle_in(replica, result);
  return result;
}

std::string mysql_persisted_query() {
  return fmt::format(
    "SELECT CONCAT('RESET PERSIST IF EXISTS ', variable_name, ';') AS statement {}",
    persisted_options());
}

std::string text_for_uncopyable(std::string_view tables) {
  return fmt::format(
    "MySQL copies only the rows of InnoDB tables; use ALTER TABLE ... ENGINE = InnoDB for {}",
    tables);
}

std::string mysql_identified_by(std::string_view password) {
  return fmt::format(
    "IDENTIFIED WITH caching_sha2_password BY {} PASSWORD EXPIRE NEVER PASSWORD HISTORY 0 "
    "PASSWORD REUSE INTERVAL 0 DAY",
    quote_text(password));
}

} // namespace troupe::sql
