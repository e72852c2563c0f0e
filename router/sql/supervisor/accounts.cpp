#include "router/sql/supervisor/accounts.hpp"

#include "actors/base/containers.hpp"
#include "router/sql/supervisor/statements.hpp"

#include <array>
#include <utility>

#include <fmt/format.h>

namespace troupe::sql {

namespace {

constexpr auto repair_pause = duration{std::chrono::seconds{5}};

// An audit that began before the first repair has ended proves nothing.
constexpr auto futile_repairs_max = std::uint64_t{3};

// Reading the variables of a session is costly, so only administrators are asked.
constexpr auto unlogged_session = std::string_view{
  "(SELECT CONCAT('connection ', t.processlist_id, ' with ', v.variable_name, ' = ', "
  "v.variable_value) FROM (SELECT thread_id, processlist_id FROM performance_schema.threads "
  "WHERE connection_type IS NOT NULL AND processlist_user <> {} AND processlist_user IN (SELECT "
  "User FROM mysql.user WHERE Super_priv = 'Y' UNION SELECT USER FROM mysql.global_grants WHERE "
  "PRIV LIKE '%VARIABLES_ADMIN' UNION SELECT TO_USER FROM mysql.role_edges) ORDER BY "
  "processlist_time LIMIT 16) t STRAIGHT_JOIN performance_schema.variables_by_thread v ON "
  "v.thread_id = t.thread_id WHERE CONCAT(v.variable_name, '=', v.variable_value) IN "
  "('sql_log_bin=OFF', 'binlog_format=STATEMENT') AND t.thread_id NOT IN (SELECT thread_id FROM "
  "performance_schema.user_variables_by_thread WHERE variable_name = 'troupe_repairs') LIMIT 1)"};

} // namespace

bool is_account_error(std::uint16_t code) {
  constexpr auto codes = std::to_array<std::uint16_t>({
    1045, 1130, 1698, // The login is denied.
    1251, 1524,       // MySQL asks a missing account for a random method.
    1820, 1862,       // The password has expired.
    3118, 4151,       // The account is locked.
    1044, 1142, 1227, // A right is missing.
    1133, 1396, 1410, // The tables and the memory of the server have different accounts.
  });
  return has_element(codes, code);
}

// The bits of `access` are GRANT OPTION and SUPER. MySQL has further rights in a second table, and
// a copy needs them.
std::string audit_query(sql_dialect x, std::string_view user) {
  const auto is_mysql = x == sql_dialect::mysql;
  const auto name = utf8_literal(user);
  return fmt::format(
    "SELECT (SELECT COUNT(*) FROM mysql.{0} WHERE User = {1} AND Host = '%' AND {2}) AS own, "
    "(SELECT UNIX_TIMESTAMP(create_time) FROM information_schema.tables WHERE table_schema = "
    "'mysql' AND table_name = '{0}' AND EXISTS (SELECT 1 FROM mysql.{0})) AS created, "
    "{3} AS unlogged LIMIT 1",
    is_mysql ? "user" : "global_priv", name,
    is_mysql ? "Grant_priv = 'Y' AND Super_priv = 'Y' AND User IN (SELECT USER FROM "
               "mysql.global_grants WHERE HOST = '%' AND PRIV = 'BACKUP_ADMIN')"
             : "CAST(JSON_VALUE(Priv, '$.access') AS UNSIGNED) & 33792 = 33792",
    is_mysql ? fmt::format(unlogged_session, name) : "''");
}

server_audit read_audit(const sql_row& row) {
  return {
    .has_account = value_of(row, "own") != "0",
    .created = value_of(row, "created"),
    .unlogged = value_of(row, "unlogged")};
}

// If the account is only in memory, CREATE USER does nothing, and the rest fails without a row.
// FLUSH PRIVILEGES would help, too, but could take the rights of the session that loads the dump.
std::string
account_repair(sql_dialect x, std::string_view user, std::string_view password) {
  const auto is_mysql = x == sql_dialect::mysql;
  const auto name = quote_text(user);
  // GRANT does not store the dynamic rights that MySQL has in memory. Only their names have a `_`.
  const auto store_rights = fmt::format(
    "INSERT IGNORE INTO mysql.global_grants SELECT {}, '%', privilege_type, 'Y' FROM "
    "information_schema.user_privileges WHERE grantee = {} AND LOCATE('_', privilege_type); ",
    name, quote_text(fmt::format("'{}'@'%'", user)));
  return fmt::format(
    "SET @troupe_repairs = 1; SET SESSION sql_log_bin = 0, sql_mode = '', autocommit = 1; {0}"
    "CREATE USER IF NOT EXISTS {1}@'%' {2} ACCOUNT LOCK; INSERT IGNORE INTO mysql.{3}, Host = '%', "
    "User = {1}; GRANT ALL ON *.* TO {1}@'%' WITH GRANT OPTION; {4}"
    "ALTER USER {1}@'%' {2} ACCOUNT UNLOCK",
    is_mysql ? "SET GLOBAL super_read_only = 0; " : "", name,
    is_mysql
      ? mysql_identified_by(password)
      : fmt::format("IDENTIFIED BY {} PASSWORD EXPIRE NEVER", quote_text(password)),
    is_mysql ? "user SET account_locked = 'Y'"
             : R"(global_priv SET Priv = '{"account_locked":true}')",
    is_mysql ? store_rights : "");
}

std::string_view socket_login_query(sql_dialect x) {
  if (x == sql_dialect::mysql)
    return "SELECT COUNT(*) FROM mysql.user WHERE CONCAT(User, '@', Host) = CURRENT_USER() AND "
           "(plugin = 'auth_socket' OR authentication_string = '')";
  return "SELECT COUNT(*) FROM mysql.global_priv WHERE CONCAT(User, '@', Host) = CURRENT_USER() "
         "AND (Priv LIKE '%unix_socket%' OR IFNULL(JSON_VALUE(Priv, '$.authentication_string'), "
         "'') = '')";
}

void account_watch::audited(const server_audit& x, time_point now) {
  if (!x.is_denied) {
    futile_repairs_ = 0;
    if (trusted_.empty()) { // It may have been replaced before this supervisor began.
      trusted_ = x.created;
      next_ = is_damaged() ? next_ : step::check_login;
    }
    // A repair while a dump still fills the table could collide with its rows.
    const auto state = x.created + (x.has_account ? "" : " without the account");
    if (std::exchange(seen_, state) != state || x.created.empty())
      return;
    if (std::exchange(trusted_, x.created) == x.created && x.has_account)
      return;
  }
  if (!is_damaged()) {
    next_ = step::repair;
    damaged_at_ = now;
  }
}

std::string account_watch::failure() const {
  if (!failure_.empty() || futile_repairs_ < futile_repairs_max)
    return failure_;
  return "its login is denied after each repair, so another account matches its host first; "
         "drop anonymous accounts, and those with troupe's name and a narrower host than '%'";
}

void account_watch::ended(step what, std::string why, time_point now) {
  const auto has_failed = !why.empty();
  if (what == step::repair) {
    next_ = has_failed ? step::use_socket : step::check_login;
    futile_repairs_ += has_failed ? 0 : 1;
  } else if (what == step::use_socket) {
    next_ = step::repair; // Only the command knows the accounts of the slaves.
    due_at_ = now + (has_failed ? repair_pause : audit_interval);
  } else if (has_failed) {
    due_at_ = now + repair_pause;
  } else if (next_ == step::check_login) {
    next_ = step::none;
    failure_.clear();
  }
  if (has_failed)
    failure_ = std::move(why);
}

} // namespace troupe::sql
