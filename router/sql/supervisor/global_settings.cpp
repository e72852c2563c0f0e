#include "router/sql/supervisor/global_settings.hpp"

#include "actors/base/containers.hpp"
#include "router/sql/supervisor/statements.hpp"

#include <array>
#include <string_view>

#include <fmt/format.h>

namespace troupe::sql {

namespace {

constexpr auto dynamic_globals = std::to_array<std::string_view>(
  {"auto_increment_increment",
   "autocommit",
   "character_set_server",
   "collation_server",
   "default_storage_engine",
   "default_week_format",
   "div_precision_increment",
   "explicit_defaults_for_timestamp",
   "group_concat_max_len",
   "init_connect",
   "lc_messages",
   "lc_time_names",
   "log_bin_trust_function_creators",
   "max_allowed_packet",
   "max_join_size",
   "max_sort_length",
   "sql_auto_is_null",
   "sql_mode",
   "sql_safe_updates",
   "sql_select_limit",
   "time_zone"});

constexpr auto mariadb_globals = std::to_array<std::string_view>(
  {"default_regex_flags", "max_recursive_iterations", "max_statement_time", "old_mode",
   "tx_isolation"});

constexpr auto mysql_globals = std::to_array<std::string_view>(
  {"block_encryption_mode", "cte_max_recursion_depth", "max_execution_time",
   "sql_require_primary_key", "transaction_isolation"});

// Only a restart changes these.
constexpr auto fixed_globals = std::to_array<std::string_view>(
  {"ft_min_word_len", "innodb_ft_min_token_size", "lower_case_table_names",
   "system_time_zone"});

constexpr auto global_prefix = std::string_view{"@@global."};

/// A server refuses a quoted number for a numeric variable.
std::string literal_of_global(const std::string& value) {
  const auto is_number
    = !value.empty() && value.find_first_not_of("0123456789.") == std::string::npos;
  return is_number ? value : quote_text(value);
}

std::string set_global(const std::string& name, const std::string& value) {
  return fmt::format("SET GLOBAL {} = {}", name, literal_of_global(value));
}

} // namespace

std::string global_columns(sql_dialect x) {
  return fmt::format(
    ", @@global.{}, @@global.{}, @@global.{}", fmt::join(dynamic_globals, ", @@global."),
    fmt::join(x == sql_dialect::mysql ? mysql_globals : mariadb_globals, ", @@global."),
    fmt::join(fixed_globals, ", @@global."));
}

global_values read_globals(const sql_row& row) {
  auto result = global_values{};
  for (const auto& [column, value] : row)
    if (column.starts_with(global_prefix))
      result.emplace(column.substr(global_prefix.size()), value);
  return result;
}

global_values
differing_globals(const global_values& present, const global_values& wanted) {
  auto result = wanted;
  for (const auto& [name, value] : present)
    if (const auto found = result.find(name);
        found != result.end() && found->second == value)
      result.erase(found);
  return result;
}

std::vector<std::string> set_globals(const global_values& x) {
  auto result = std::vector<std::string>{};
  for (const auto& [name, value] : x)
    result.push_back(set_global(name, value));
  return result;
}

std::vector<std::string>
warn_of_globals(const global_values& slave, const global_values& master) {
  auto result = std::vector<std::string>{};
  for (const auto& [name, value] : differing_globals(slave, master)) {
    const auto is_fixed = has_element(fixed_globals, name);
    result.push_back(fmt::format(
      "its {} is {}, but {} at the master; {}", name,
      literal_of_global(find_or(slave, name)), literal_of_global(value),
      is_fixed ? std::string{"start all servers with the same"}
               : fmt::format(
                 "use {} there, and give all servers the same options",
                 set_global(name, value))));
  }
  return result;
}

} // namespace troupe::sql
