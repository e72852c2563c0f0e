/// Reads table definitions from a SQL server, and checks that DDL keeps a sharded table valid: its
/// shard key, unique indexes and foreign keys. A *group* is a master server with its slaves.
#pragma once

#include "router/sql/keeper/world.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::sql {

struct defined_column {
  table_column routed{}; ///< The name, type and flags that routing needs.
  std::string charset{};
  bool is_generated = false;
};

struct foreign_key {
  std::string parent{}; ///< The referenced table; "schema.table" if in another schema.
  std::vector<std::pair<std::string, std::string>> columns{}; ///< Own, and the parent's.
  std::string on_update{};
  std::string on_delete{};
};

struct definition {
  bool has_transactions = true; ///< The table's storage engine is transactional.
  bool is_plain = true;         ///< No view, sequence or table with system versioning.
  std::vector<defined_column> columns{};

  /// The columns of each index, by index name. A prefix or an expression is an empty name.
  std::map<std::string, std::vector<std::string>> unique_indexes{};
  std::map<std::string, foreign_key> foreign_keys{};

  /// Finds a column by name. Null if there is none.
  [[nodiscard]] const defined_column* column(std::string_view name) const;
  [[nodiscard]] std::vector<table_column> routed_columns() const;
};

using definition_map = std::map<std::string, definition, std::less<>>;

/// Reads all tables in `schema`, or only `tables`.
[[nodiscard]] definition_map read_definitions(
  server_link& link, const std::string& schema,
  const std::vector<std::string>& tables = {});

/// Runs `query`, and returns its rows; none if the table or its schema is missing.
[[nodiscard]] std::vector<sql_values>
rows_about_table(server_link& link, const std::string& query);

/// The tables and views of a schema.
[[nodiscard]] std::vector<std::string>
show_tables(server_link& link, const std::string& schema);

/// Returns the quoted name "`schema`.`table`".
[[nodiscard]] std::string qualified(std::string_view schema, std::string_view table);

/// Returns a list of SQL literals: "'a', 'b'".
[[nodiscard]] std::string quoted_texts(const std::vector<std::string>& texts);

/// What SHOW CREATE TABLE says.
struct creation {
  std::string statement{};   ///< Without `next_id`. Empty: there is no such table.
  std::uint64_t next_id = 0; ///< The option AUTO_INCREMENT=n. 0: absent.

  /// A normalised text, equal for a table and for the one that `statement` creates.
  [[nodiscard]] std::string form() const;
};

[[nodiscard]] creation
show_create(server_link& link, const std::string& schema, const std::string& table);

/// Returns a checksum of each table's `creation::form`. 0 if none of the tables exists.
[[nodiscard]] std::uint32_t fingerprint_of(
  server_link& link, const std::string& schema, const std::vector<std::string>& tables);

/// Whether the table exists and has a row. Waits for transactions that have inserted one.
[[nodiscard]] bool
has_any_row(server_link& link, const std::string& schema, const std::string& table);

/// Whether a default, as information_schema has it, may have another value each time.
[[nodiscard]] bool is_varying(std::string_view expression);

/// What the servers know about one database, for `sql explain` and `sql check FILE`.
struct database_description {
  sharding_map map{}; ///< It also has the group of each ordinary database.
  definition_map tables{};
  bool is_mysql = false;
  std::uint32_t server_version = 0;             ///< 0: unknown.
  std::map<std::string, error> silent_groups{}; ///< The groups that failed to answer.
};

/// Asks all groups for their databases, and the group of `database` for `tables`.
[[nodiscard]] database_description describe_database(
  sql::world& world, const std::string& database, const std::vector<std::string>& tables);

/// A DDL statement, with the definitions of the tables before and after it.
struct change_of_tables {
  const sharded_database& database;
  const std::vector<std::string>& tables; ///< Those that `statement` changes.
  std::string_view statement;
  const definition_map& before;
  const definition_map& after;

  /// Called only if the verdict depends on whether the table is empty.
  std::function<bool(const std::string& table)> has_rows;
};

/// Checks the effect of DDL. Returns MySQL error 1235 (not supported), or none if it is allowed.
[[nodiscard]] std::optional<sql_error> judge_change(const change_of_tables& x);

/// Whether SQL code has this name as a word.
[[nodiscard]] bool code_names(std::string_view code, std::string_view name);

} // namespace troupe::sql
