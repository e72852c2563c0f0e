#include "router/sql/protocol/settings.hpp"

#include "router/sql/protocol/lexer.hpp"

#include <algorithm>

#include <fmt/format.h>

namespace troupe::sql {

namespace {

/// Setting one of these changes the other one.
std::string_view partner_of(std::string_view name) {
  switch (sql_id(name)) {
    case sql_id("character_set_connection"):
      return "collation_connection";
    case sql_id("collation_connection"):
      return "character_set_connection";
    case sql_id("character_set_server"):
      return "collation_server";
    case sql_id("collation_server"):
      return "character_set_server";
    default:
      return {};
  }
}

// Servers report every value as a text, but take no text for a number.
std::string value_for(std::string_view name, std::string_view value) {
  const auto is_number
    = !value.empty() && value.find_first_not_of("-.0123456789") == value.npos;
  if (is_number)
    return std::string{value};
  const auto is_null
    = value.empty()
      && (name.starts_with('@') || name == "character_set_results"
          || name.ends_with("storage_engine") || name.starts_with("innodb_"));
  return is_null ? "NULL" : utf8_literal(value);
}

std::string assignment(std::string_view name, std::string_view value) {
  return fmt::format(",{}{}={}", name.starts_with('@') ? "" : "@@session.", name, value);
}

} // namespace

std::string_view settings::get(std::string_view name) const {
  if (!values_)
    return {};
  const auto found = values_->find(name);
  return found == values_->end() ? std::string_view{} : found->second;
}

std::vector<std::string> settings::names() const {
  auto result = std::vector<std::string>{};
  if (values_)
    for (const auto& x : *values_)
      if (!x.first.starts_with('@'))
        result.push_back(x.first);
  return result;
}

void settings::set(const std::string& name, std::string_view value) {
  if (values_ && values_->contains(name) && get(name) == value)
    return;
  if (values_.use_count() != 1)
    values_ = values_ ? std::make_shared<values>(*values_) : std::make_shared<values>();
  values_->erase(std::string{partner_of(name)});
  (*values_)[name] = value;
}

settings settings::for_reading_like(const settings& other) const {
  auto result = *this;
  for (const auto* name :
       {"character_set_client", "character_set_connection", "collation_connection",
        "sql_mode"})
    if (other.values_ && other.values_->contains(name))
      result.set(name, other.get(name));
  return result;
}

std::string settings::assignments(const settings& from) const {
  auto result = std::string{};
  if (!values_ || is_same(from))
    return result;
  // Only NAMES sets the collation of results. It changes the other two, so they follow it.
  constexpr auto results = std::string_view{"character_set_results"};
  const auto has_collation = get(results).find(' ') != std::string_view::npos;
  const auto sets_names = has_collation && from.get(results) != get(results);
  if (sets_names)
    result = fmt::format(",NAMES {}", get(results));
  if (from.values_)
    for (const auto& x : *from.values_)
      if (!values_->contains(x.first) && !values_->contains(partner_of(x.first)))
        result += assignment(x.first, x.first.starts_with('@') ? "NULL" : "DEFAULT");
  for (const auto& [name, value] : *values_) {
    const auto is_undone
      = sets_names && (name == "character_set_client" || name.ends_with("_connection"));
    const auto differs
      = !from.values_ || !from.values_->contains(name) || from.get(name) != value;
    if ((differs || is_undone) && !(has_collation && name == results))
      result += assignment(name, value_for(name, value));
  }
  return result;
}

const std::vector<std::string>& login_settings(bool is_mysql) {
  const auto with = [](std::vector<std::string> all) {
    all.insert(
      all.end(),
      {"autocommit", "character_set_client", "character_set_results",
       "collation_connection", "default_week_format", "div_precision_increment",
       "group_concat_max_len", "lc_messages", "lc_time_names", "max_sort_length",
       "sql_auto_is_null", "sql_mode", "sql_notes", "sql_select_limit", "time_zone"});
    std::ranges::sort(all);
    return all;
  };
  static const auto of_mariadb = with(
    {"default_regex_flags", "max_error_count", "max_recursive_iterations",
     "max_statement_time", "old_mode", "tx_isolation", "tx_read_only"});
  static const auto of_mysql = with(
    {"block_encryption_mode", "cte_max_recursion_depth", "max_execution_time",
     "transaction_isolation", "transaction_read_only", "windowing_use_high_precision"});
  return is_mysql ? of_mysql : of_mariadb;
}

std::string results_setting(std::string_view charset, std::string_view collation) {
  const auto fits
    = !charset.empty() && collation.starts_with(fmt::format("{}_", charset));
  return fits ? fmt::format("{} COLLATE {}", charset, collation) : std::string{charset};
}

bool is_repeatable_setting(std::string_view name, std::string_view value) {
  switch (sql_id(name)) {
    // They change by themselves, or with other variables.
    case sql_id("character_set_database"):
    case sql_id("collation_database"):
    case sql_id("default_master_connection"):
    case sql_id("immediate_server_version"):
    case sql_id("insert_id"):
    case sql_id("max_join_size"):
    case sql_id("original_commit_timestamp"):
    case sql_id("original_server_version"):
    case sql_id("profiling"):
    case sql_id("pseudo_replica_mode"):
    case sql_id("pseudo_slave_mode"):
    case sql_id("pseudo_thread_id"):
    case sql_id("rand_seed1"):
    case sql_id("rand_seed2"):
    case sql_id("system_versioning_asof"):
    case sql_id("timestamp"):
    // With them, the slaves lack what the session writes.
    case sql_id("gtid_domain_id"):
    case sql_id("gtid_next"):
    case sql_id("gtid_seq_no"):
    case sql_id("server_id"):
    case sql_id("skip_replication"):
    case sql_id("sql_log_bin"):
      return false;
    case sql_id("sql_auto_is_null"):
      return value == "OFF";
    case sql_id("character_set_results"): // troupe could not read its own results.
      return value != "ucs2" && !value.starts_with("utf16") && value != "utf32";
    default:
      return true;
  }
}

bool tracking::reports(std::string_view variable) const {
  for (auto rest = std::string_view{variables}; !rest.empty();) {
    const auto name = rest.substr(0, rest.find(','));
    if (name == variable || name == "*")
      return true;
    rest.remove_prefix(std::min(rest.size(), name.size() + 1));
  }
  return false;
}

std::string tracking::assignments() const {
  return fmt::format(
    "@@session.session_track_system_variables={},@@session.session_track_schema={:d},"
    "@@session.session_track_state_change={:d},@@session.session_track_transaction_info={}",
    utf8_literal(variables), database, state, utf8_literal(transactions));
}

} // namespace troupe::sql
