#include "router/sql/protocol/preconditions.hpp"

#include "actors/base/text.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include <fmt/format.h>

namespace troupe::sql {

namespace {

struct precondition_row {
  std::string_view mariadb; // Empty: it has no such setting.
  std::string_view mysql;   // The same. "=": the name of MariaDB.
  std::string_view value{};
  sql::remedy remedy = sql::remedy::set;
  bool is_in_status = false; // Only a SHOW statement has it.
};

// docs/reference/sql.md has this table for users, and the settings that were left out.
constexpr auto precondition_rows = std::to_array<precondition_row>({
  // The binlog has each write, with whole rows and a GTID.
  {"log_slave_updates", "log_replica_updates", "1", remedy::essential},
  {"", "gtid_mode", "ON", remedy::essential},
  {"", "enforce_gtid_consistency", "ON", remedy::essential},
  {"gtid_strict_mode", "", "1"},
  {"binlog_format", "=", "ROW"},
  {"binlog_row_image", "=", "FULL"},
  {"", "binlog_row_value_options", ""},
  {"", "binlog_error_action", "ABORT_SERVER"},
  {"binlog_do_db", "=", "", remedy::remove, true},
  {"binlog_ignore_db", "=", "", remedy::remove, true},

  // Nobody sees a commit before one slave has it.
  {"rpl_semi_sync_master_timeout", "", "100000000000"},
  {"", "rpl_semi_sync_source_timeout", "4294967295"},
  {"rpl_semi_sync_master_wait_no_slave", "rpl_semi_sync_source_wait_no_replica", "1"},
  {"rpl_semi_sync_master_wait_point", "rpl_semi_sync_source_wait_point", "AFTER_SYNC"},
  {"", "rpl_semi_sync_source_wait_for_replica_count", "1"},

  // A crash keeps what has been committed or confirmed.
  {"sync_binlog", "=", "1"},
  {"innodb_flush_log_at_trx_commit", "=", "1"},
  {"sync_relay_log", "=", "1"},
  {"relay_log_recovery", "=", "0", remedy::restart},
  {"", "skip_replica_start", "1", remedy::essential},

  // A slave applies each write unchanged, or stops.
  {"slave_exec_mode", "replica_exec_mode", "STRICT"},
  {"slave_type_conversions", "replica_type_conversions", ""},
  {"slave_run_triggers_for_rbr", "", "NO"},
  // With workers, a slave that has a part of a transaction needs a minute to stop.
  {"", "replica_parallel_workers", "0"},
  {"slave_skip_errors", "replica_skip_errors", "OFF", remedy::restart},
  {"gtid_ignore_duplicates", "", "0", remedy::restart},
  {"replicate_events_marked_for_skip", "", "REPLICATE", remedy::restart},
  {"replicate_do_db", "=", "", remedy::remove},
  {"replicate_ignore_db", "=", "", remedy::remove},
  {"replicate_do_table", "=", "", remedy::remove},
  {"replicate_ignore_table", "=", "", remedy::remove},
  {"replicate_wild_do_table", "=", "", remedy::remove},
  {"replicate_wild_ignore_table", "=", "", remedy::remove},
  {"replicate_rewrite_db", "=", "", remedy::remove},
  {"replicate_ignore_server_ids", "=", "", remedy::remove, true},
  {"replicate_do_domain_ids", "", "", remedy::remove, true},
  {"replicate_ignore_domain_ids", "", "", remedy::remove, true},
});

std::string_view name_in(sql_dialect x, const precondition_row& row) {
  return x == sql_dialect::mysql && row.mysql != "=" ? row.mysql : row.mariadb;
}

std::string expression_of(sql_dialect x, const precondition_row& row) {
  const auto is_mysql = x == sql_dialect::mysql;
  const auto name = name_in(x, row);
  // A slave that does not confirm has to catch up first.
  if (name == "sync_relay_log")
    return fmt::format(
      "IF(@@global.rpl_semi_sync_{}_enabled, @@global.sync_relay_log, 1)",
      is_mysql ? "replica" : "slave");
  // MySQL refuses a change while it replicates. A master gets the format when it opens.
  if (is_mysql && name == "binlog_format")
    return "IF(@@global.read_only, 'ROW', @@global.binlog_format)";
  if (is_mysql && row.remedy == sql::remedy::remove)
    return fmt::format(
      "IFNULL((SELECT filter_rule FROM performance_schema.replication_applier_global_filters "
      "WHERE filter_name = '{}'), '')",
      upper_case(name));
  return fmt::format("@@global.{}", name);
}

std::string plain_setting(std::string_view value) {
  const auto x = upper_case(value);
  if (x == "ON" || x == "TRUE")
    return "1";
  return x == "OFF" || x == "FALSE" ? "0" : x;
}

} // namespace

std::vector<precondition> preconditions(sql_dialect x) {
  auto result = std::vector<precondition>{};
  for (const auto& row : precondition_rows)
    if (!name_in(x, row).empty())
      result.push_back({name_in(x, row), row.value, row.remedy});
  return result;
}

bool is_same_setting(std::string_view a, std::string_view b) {
  return plain_setting(a) == plain_setting(b);
}

std::string precondition_columns(sql_dialect x, bool only_filters) {
  auto result = std::string{"@@version AS version"};
  for (const auto& row : precondition_rows)
    if (
      !name_in(x, row).empty() && !row.is_in_status
      && (!only_filters || row.remedy == sql::remedy::remove))
      result += fmt::format(", {} AS {}", expression_of(x, row), name_in(x, row));
  return result;
}

std::string binlog_query(sql_dialect x, std::string_view version) {
  const auto is_renamed = x == sql_dialect::mysql && version_number(version) >= 80200;
  return is_renamed ? "SHOW BINARY LOG STATUS" : "SHOW MASTER STATUS";
}

sql_wrong_settings wrong_settings_in(sql_dialect x, const std::vector<sql_row>& answers) {
  auto values = sql_row{};
  for (const auto& row : answers)
    for (const auto& [column, value] : row)
      if (auto& known = values[lower_case(column)]; known.empty())
        known = value;
  // Later versions of MySQL always have a worker.
  if (
    version_number(value_of(values, "version")) >= 90'000
    && value_of(values, "replica_parallel_workers") == "1")
    values["replica_parallel_workers"] = "0";
  auto result = sql_wrong_settings{};
  for (const auto& wanted : preconditions(x))
    if (const auto found = values.find(wanted.name);
        found != values.end() && !is_same_setting(found->second, wanted.value))
      result.push_back({wanted, found->second});
  return result;
}

sql_wrong_settings
wrong_arguments_in(sql_dialect x, const std::vector<std::string>& command) {
  auto values = sql_row{};
  for (const auto& argument : command) {
    const auto equals = argument.find('=');
    auto name = argument.substr(0, equals);
    std::ranges::replace(name, '-', '_');
    if (!name.starts_with("__"))
      continue;
    name.erase(0, name.starts_with("__loose_") ? 8 : 2);
    for (const auto& row : precondition_rows)
      if (name == row.mariadb) // MySQL still accepts its former names.
        name = name_in(x, row);
    values[name] = equals == std::string::npos ? "1" : argument.substr(equals + 1);
    if (name.starts_with("skip_") || name.starts_with("disable_"))
      values[name.substr(name.find('_') + 1)] = "0";
  }
  return wrong_settings_in(x, {std::move(values)});
}

std::string to_string(const sql_wrong_settings& all) {
  return join(all, ", ", [](const wrong_setting& x) {
    return fmt::format(
      "{} = {:.100} (needs {})", x.wanted.name, x.value,
      x.wanted.value.empty() ? "none" : x.wanted.value);
  });
}

} // namespace troupe::sql
