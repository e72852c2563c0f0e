/// Classifies a statement for the SQL proxy's read/write splitting: what it may need and change.
/// There is no parser. Only a `SELECT` without anything unknown in it is safe for a slave,
/// so a word that is misunderstood sends the statement to the master.
#pragma once

#include "router/sql/protocol/lexer.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::sql {

/// The kind of a statement, by its first keywords.
enum class verb : std::uint8_t {
  other,
  select,
  show, ///< SHOW, DESCRIBE and EXPLAIN.
  write,
  set,
  use,
  evaluate, ///< DO and CALL.
  begin,
  commit,
  rollback,
  savepoint,   ///< SAVEPOINT, RELEASE and ROLLBACK TO.
  diagnostics, ///< SHOW WARNINGS, GET DIAGNOSTICS and the like.
  kill,
};

/// Bit flags for further properties of a statement. "It" is the statement.
enum trait : std::uint32_t {
  trait_of_master = 1U << 0, ///< It needs the master, as a query about the server does.
  trait_calls_routine = 1U << 1, ///< An unknown function counts, too.
  trait_pins = 1U << 2,          ///< It leaves state that no other connection can get.
  trait_sets_role = 1U << 3,     ///< Not even a reset ends a role.
  trait_locks_tables = 1U << 4,
  trait_unlocks_tables = 1U << 5,
  trait_locks_rows = 1U << 6,      ///< It reads the newest rows, and no snapshot.
  trait_named_lock = 1U << 7,      ///< It takes or releases a GET_LOCK lock.
  trait_for_next = 1U << 8,        ///< SET TRANSACTION
  trait_for_itself = 1U << 9,      ///< SET STATEMENT ... FOR
  trait_sets_collation = 1U << 10, ///< Servers do not report that.
  trait_asks_tracking = 1U << 11,  ///< It reads or sets `session_track_*`.
  trait_asks_found_rows = 1U << 12,
  trait_asks_row_count = 1U << 13,
  trait_asks_warnings = 1U << 14,
  trait_shows_warnings = 1U << 15,   ///< SHOW WARNINGS or ERRORS, and nothing else.
  trait_asks_own_number = 1U << 16,  ///< CONNECTION_ID()
  trait_asks_clients = 1U << 17,     ///< The process list.
  trait_selects = 1U << 18,          ///< It changes FOUND_ROWS().
  trait_counts_otherwise = 1U << 19, ///< FOUND_ROWS() is not the number of its rows.
  trait_next_value = 1U << 20,       ///< It advances a sequence.
  trait_last_value = 1U << 21,       ///< It reads a sequence's last value.
  trait_many = 1U << 22,             ///< Several statements.
  trait_defines = 1U << 23,          ///< CREATE, ALTER, DROP or RENAME.
  trait_takes_snapshot = 1U << 24,   ///< WITH CONSISTENT SNAPSHOT
  trait_has_from = 1U << 25,         ///< It reads tables, perhaps derived ones.
  trait_sets_reads = 1U << 26, ///< It sets `@troupe_reads`, the read consistency level.
  trait_asks_owner = 1U << 27, ///< It asks who has a named lock.
  trait_shows_errors = 1U << 28,
  trait_defines_table = 1U << 29, ///< Views, indexes and sequences count, too.
  trait_defines_database = 1U << 30,
};

struct table_name {
  std::string database; ///< Empty: the current one.
  std::string name;
  bool operator==(const table_name&) const = default;
};

struct statement_info {
  sql::verb verb = sql::verb::other;
  std::uint32_t traits = 0; ///< `trait` flags.

  /// What a `SELECT` reads, except the tables that describe the server.
  std::vector<table_name> tables{};
  std::vector<std::uint64_t> routines{}; ///< Name hashes (`sql_id`) of called routines.
  std::optional<read_freshness> hint{}; ///< The read consistency that a comment asks for.

  /// For `trait_sets_reads`: the new text, empty for NULL. None if it is not a level.
  std::optional<std::string> reads{};

  /// Whether it has one of these traits.
  [[nodiscard]] bool has(std::uint32_t some) const { return (traits & some) != 0; }

  /// Whether a slave gives the same answer, if no table is a view that is not safe.
  [[nodiscard]] bool is_safe() const {
    return verb == sql::verb::select
           && !has(
             ~std::uint32_t{trait_selects | trait_counts_otherwise | trait_has_from});
  }

  /// Whether it certainly changes nothing, even at the master.
  [[nodiscard]] bool is_harmless() const;

  /// Whether it certainly does not end a transaction.
  [[nodiscard]] bool is_within_transaction() const;

  /// Whether the statement certainly clears earlier warnings. False means unknown.
  [[nodiscard]] bool clears_warnings() const;
};

[[nodiscard]] statement_info
read_sql_statement(std::string_view text, const sql::syntax& syntax = {});

} // namespace troupe::sql
