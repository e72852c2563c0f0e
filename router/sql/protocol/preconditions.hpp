/// The MySQL and MariaDB settings that failovers and moves of schemas between servers require. One
/// table yields the server's startup options, the check queries, the corrections and the refusals.
#pragma once

#include "router/sql/protocol/dialect.hpp"
#include "router/sql/protocol/result.hpp"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::sql {

/// How a server gets the right value.
enum class remedy : std::uint8_t {
  set,       ///< troupe's options or `SET GLOBAL` set it.
  restart,   ///< Only troupe's options set it.
  essential, ///< Like `restart`, and required to join a replication group.
  remove,    ///< No later option undoes a filter, so an operator has to remove it.
};

struct precondition {
  std::string_view name;  ///< The server variable.
  std::string_view value; ///< Its required value.
  sql::remedy remedy = sql::remedy::set;
  bool operator==(const precondition&) const = default;
};

struct wrong_setting {
  precondition wanted;
  std::string value; ///< The actual value.
  bool operator==(const wrong_setting&) const = default;
};

using sql_wrong_settings = std::vector<wrong_setting>;

[[nodiscard]] std::vector<precondition> preconditions(sql_dialect x);

/// Whether two values of a setting mean the same, as `on` and `1` do.
[[nodiscard]] bool is_same_setting(std::string_view a, std::string_view b);

/// Returns a select list that reads the settings and `version`. Pass `only_filters` (replication
/// filters) for a server that is not in a group yet, because it may lack plugins.
[[nodiscard]] std::string precondition_columns(sql_dialect x, bool only_filters = false);

/// Returns the only query that shows the binlog's filters. It may block while commits block.
[[nodiscard]] std::string binlog_query(sql_dialect x, std::string_view version);

/// Finds violations in the rows of `precondition_columns`, `binlog_query` and `SHOW SLAVE STATUS`.
[[nodiscard]] sql_wrong_settings
wrong_settings_in(sql_dialect x, const std::vector<sql_row>& answers);

/// Finds violations in a server's command line, which overrides all option files.
[[nodiscard]] sql_wrong_settings
wrong_arguments_in(sql_dialect x, const std::vector<std::string>& command);

/// Formats them as "sync_binlog = 0 (needs 1), binlog_do_db = app (needs none)".
[[nodiscard]] std::string to_string(const sql_wrong_settings& all);

} // namespace troupe::sql
