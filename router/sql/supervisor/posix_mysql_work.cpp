#include "router/sql/supervisor/posix_mysql_work.hpp"

#include "actors/base/text.hpp"
#include "router/sql/supervisor/domains.hpp"
#include "router/sql/supervisor/mysql_statements.hpp"
#include "router/sql/supervisor/posix_client.hpp"
#include "router/sql/supervisor/posix_server.hpp"
#include "router/sql/supervisor/statement_parts.hpp"
#include "router/sql/supervisor/stored_programs.hpp"

#include <chrono>
#include <filesystem>
#include <string>
#include <system_error>

#include <fmt/format.h>

namespace troupe::sql {

namespace {

constexpr auto mysql_work_deadline = std::chrono::hours{24};

/// The next start uses the options of troupe.
error configure_mysql(const member& on, std::uint32_t domain) {
  const auto& x = on.process;
  if (auto why = write_sql_options(x, {on.id, domain, x.binlog}))
    return why;
  if (auto why = start_sql_server(x))
    return why;
  const auto resets = ask_sql_server(x, mysql_persisted_query());
  return resets ? execute_locally(x, *resets) : resets.error();
}

error restart_mysql(const process& x) {
  auto why = end_sql_server(x, false);
  return why ? why : start_sql_server(x);
}

/// Waits while the server applies its relay log. MySQL 8.0 then stops with an error if a
/// crash has interrupted the last event, which no master was told of.
error await_relay_log(const process& x) {
  const auto query = mysql_queries().slave;
  auto was_idle = false;
  for (auto left = std::chrono::seconds{mysql_work_deadline}.count(); left > 0; --left) {
    const auto row = ask_sql_row(x, query);
    if (!row)
      return row.error();
    const auto received = position{value_of(*row, "Retrieved_Gtid_Set")};
    if (position{value_of(*row, "Executed_Gtid_Set")}.covers(received))
      return {};
    const auto is_idle
      = value_of(*row, "Replica_SQL_Running") != "Yes"
        || has_substring(value_of(*row, "Replica_SQL_Running_State"), "has read all");
    if (is_idle && was_idle)
      break;
    was_idle = is_idle;
    if (
      auto why = execute_locally(
        x, fmt::format(
             "DO WAIT_FOR_EXECUTED_GTID_SET({}, 1)", sql_text(to_string(received)))))
      return why;
  }
  return fail(
    ec::wrong_state, "it cannot apply its relay log; SHOW REPLICA STATUS there says why");
}

/// Returns when the server runs with the data of `from`.
error fetch_clone(const sql::process& x, const member& from, const sql::owner& owner) {
  const auto process = process_id(x);
  const auto done = ask_sql_server(
    x,
    fmt::format(
      "SET sql_mode = ''; STOP REPLICA; SET GLOBAL read_only = 1; "
      "SET GLOBAL super_read_only = 0; SET GLOBAL clone_valid_donor_list = {};\n"
      "CLONE INSTANCE FROM {}@{}:{} IDENTIFIED BY {};",
      sql_text(fmt::format("{}:{}", from.address.host, from.address.port)),
      sql_text(owner.user), sql_text(from.address.host), from.address.port,
      sql_text(owner.password)),
    mysql_work_deadline);
  // The copy is complete, and the server ends, but no systemd or mysqld_safe restarts it.
  const auto needs_start
    = !done && has_substring(sentence_of(done.error()), "ERROR 3707 ");
  if (!done && !needs_start)
    return fail(ec::system, "CLONE: " + sentence_of(done.error()));
  if (auto why = await_sql_end(x, process))
    return why;
  return needs_start ? start_sql_server(x) : await_sql_server(x);
}

} // namespace

// A supervisor of 0.3 opens the server as soon as it can log in. So the account is unlocked
// last, and `super_read_only` is not turned on again.
error install_mysql(const member& on, std::uint32_t domain, const sql::owner& owner) {
  if (auto why = configure_mysql(on, domain))
    return why;
  if (auto why = restart_mysql(on.process))
    return why;
  if (auto why = check_sql_options(on, domain))
    return why;
  return execute_locally(
    on.process,
    fmt::format(
      "SET sql_log_bin = 0, sql_mode = ''; SET GLOBAL super_read_only = 0; {0} "
      "CREATE USER IF NOT EXISTS {1}@'%' {2} ACCOUNT LOCK; "
      "GRANT ALL ON *.* TO {1}@'%' WITH GRANT OPTION; ALTER USER {1}@'%' {2} ACCOUNT UNLOCK;",
      create_tables(), sql_text(owner.user), mysql_identified_by(owner.password)));
}

error replay_mysql(const member& on, std::uint32_t domain) {
  const auto stop_as = [&on](std::uint32_t id) {
    return execute_locally(
      on.process,
      fmt::format("STOP REPLICA FOR CHANNEL ''; SET GLOBAL server_id = {};", id));
  };
  auto why = stop_as(replay_id);
  if (!why)
    why = execute_locally(on.process, "START REPLICA SQL_THREAD FOR CHANNEL ''");
  if (!why)
    why = await_relay_log(on.process);
  auto unstopped = stop_as(server_id_of(domain, on.id, 0));
  return why ? why : unstopped;
}

error check_mysql_donor(const process& x) {
  const auto found = ask_sql_server(x, mysql_uncopyable_query);
  if (!found)
    return found.error();
  const auto tables = found->substr(0, found->find('\n'));
  return tables.empty() ? error{} : fail(ec::wrong_state, text_for_uncopyable(tables));
}

error clone_mysql(
  const member& on, const member& from, std::uint32_t domain, const sql::owner& owner) {
  const auto& x = on.process;
  if (auto why = configure_mysql(on, domain))
    return why;
  // A new server lacks the plugins.
  if (!ask_sql_server(x, "DO @@clone_valid_donor_list, @@rpl_semi_sync_source_enabled"))
    if (auto why = restart_mysql(x))
      return why;
  // It starts with a new server_uuid. With the former one, it would use the GTIDs of the
  // erased transactions again. A copy of a machine even has that of another server.
  auto failure = std::error_code{};
  std::filesystem::remove(std::filesystem::path{x.data} / "auto.cnf", failure);
  if (failure)
    return fail(
      ec::system,
      fmt::format("cannot delete auto.cnf in {}: {}", x.data, failure.message()));
  if (auto why = fetch_clone(x, from, owner))
    return why;
  if (auto why = check_sql_options(on, domain))
    return why;
  return execute_locally(x, "RESET REPLICA ALL"); // The copy has the channels of `from`.
}

} // namespace troupe::sql
