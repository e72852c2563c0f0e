/// Predicts how the SQL proxy would route the statements of one client to the *slots* (shards), for
/// `sql explain` and `sql check FILE`. It asks no server.
#pragma once

#include "router/sql/map/map.hpp"
#include "router/sql/plan/plan.hpp"
#include "router/sql/port/transaction.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

namespace troupe::sql {

/// How a statement would be routed, from the best to the worst.
enum class verdict_kind : std::uint8_t {
  unchanged, ///< It uses no sharded table.
  one_slot,
  all_slots, ///< Or several.
  merged,    ///< A server must sort or aggregate the rows of the slots.
  job,       ///< DDL that a background job applies to each slot.
  several,   ///< Writes across slots: refused unless `sql.transactions` is "several".
  refused,
};

inline constexpr auto verdict_names = std::to_array<std::string_view>(
  {"unchanged", "one slot", "all slots", "merged", "job", "needs several", "refused"});

[[nodiscard]] constexpr std::string_view to_string(verdict_kind x) {
  return verdict_names.at(static_cast<std::size_t>(x));
}

/// The sharding map and the settings under which statements are judged.
struct advice_basis {
  sharding_map map{};
  std::string database{}; ///< The database under examination.
  sql::syntax syntax{};
  std::size_t merge_bytes_max = std::size_t{8} << 20; ///< Limits a merge's input.
  bool allows_several = false; ///< `sql.transactions` is "several".

  /// Returns the server group of a schema; that of `database` if the map lacks the schema.
  [[nodiscard]] std::string_view group_of(std::string_view schema) const;
};

struct judgement {
  sql::plan plan{};
  verdict_kind verdict = verdict_kind::unchanged;
  std::string reason{}; ///< Set, like `remedy`, for `several` and `refused`.
  std::string remedy{};
  bool fills_ids = false; ///< troupe generates ids; the plan has example values.
};

/// Simulates one client's session: its current database, autocommit and transaction.
class client_model {
public:
  explicit client_model(std::string database) : database_{std::move(database)} {}

  void use(std::string database) { database_ = std::move(database); }

  /// Judges the first statement of `text` (truncated unless `is_whole`), and updates the session.
  [[nodiscard]] judgement
  execute(std::string_view text, bool is_whole, const advice_basis& basis);

  /// Finds what is wrong with a prepared statement, but not visible in its executions.
  [[nodiscard]] judgement prepare(std::string_view text, const advice_basis& basis) const;

private:
  [[nodiscard]] judgement
  judge(std::string_view text, bool is_whole, const advice_basis& basis) const;
  void follow(const plan& x, std::string_view text, const sql::syntax& syntax);
  void note_writes(judgement& x, const advice_basis& basis);

  std::string database_;
  sql_transaction transaction_;
  bool is_autocommit_ = true;
  std::uint64_t new_keys_ = 0; // Statements whose key is an id that troupe fills in.
  // The last write had such a key, and was the first of its transaction.
  bool has_only_new_key_ = false;
};

/// What the plan does, as a sentence without a full stop.
[[nodiscard]] std::string_view plan_in_words(const plan& x);

} // namespace troupe::sql
