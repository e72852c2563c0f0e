/// Caches for the SQL proxy which tables a slave may read, and which stored routines keep a lock.
/// A view looks like a table, but may call any function. So each name is looked up once, with
/// the rights of the client. All is forgotten when a server has changed a definition.
#pragma once

#include "router/sql/protocol/guard.hpp"
#include "router/sql/protocol/result.hpp"
#include "router/sql/protocol/statement.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <unordered_set>
#include <vector>

namespace troupe::sql {

class known_tables {
public:
  struct verdict {
    bool is_safe = true;                 ///< False: the master must execute the read.
    std::optional<table_name> missing{}; ///< It has to be looked up first.
  };

  /// Decides whether a slave may read `tables`. `database` is the current database. If a table is
  /// `missing`, run `query_for`, pass the result to `learn`, and ask again. `depth` counts nested
  /// views in the recursion; callers omit it.
  [[nodiscard]] verdict judge(
    std::string_view user, std::string_view database,
    const std::vector<table_name>& tables, int depth = 0) const;

  [[nodiscard]] static std::string query_for(const table_name& x);

  /// Caches the result of `query_for(x)`. `rows` is nullopt if the query has failed.
  void learn(
    std::string_view user, const table_name& x,
    const std::optional<std::vector<sql_row>>& rows, bool is_mysql = false);

  /// Whether one of these routines may take a lock and not release it. Needs `learn_locking` first.
  /// @param routines the hashes (`sql_id`) of their names.
  [[nodiscard]] bool may_lock(const std::vector<std::uint64_t>& routines) const;

  /// The query for `learn_locking`. It needs the right to read `mysql.proc`.
  [[nodiscard]] static std::string locking_query();
  void learn_locking(const std::vector<sql_row>& rows);
  [[nodiscard]] bool knows_locking() const { return knows_locking_; }

  /// Returns the verdict on the body of a procedure. If it is null, pass the result of
  /// `procedure_query` to `learn_procedure`. A verdict is valid until the cache changes.
  [[nodiscard]] const guard_verdict* find_procedure(const table_name& x) const;
  [[nodiscard]] static std::string procedure_query(const table_name& x, bool is_mysql);
  void learn_procedure(
    const table_name& x, const std::vector<sql_row>& rows, sql::syntax syntax);

  void forget(); ///< Clears the cache. Call it after DDL.

private:
  struct entry {
    bool is_safe = false;
    std::vector<table_name> tables{}; ///< The tables that a view reads.
  };

  /// Valid until the next call.
  const std::string&
  key_of(std::string_view user, std::string_view database, std::string_view name) const;

  std::unordered_map<std::string, entry> all_;
  std::unordered_map<std::string, guard_verdict> procedures_;
  mutable std::string key_; // Saves an allocation for each statement.
  std::unordered_set<std::uint64_t> locking_;
  bool knows_locking_ = false;
};

} // namespace troupe::sql
