/// Finds a statement's *targets* in the SQL proxy: its schemas, and the server groups that have
/// them. Lets it wait while a schema moves, and forwards *plain* statements, which need no rewrite.
#pragma once

#include "router/sql/port/dispatcher_component_io.hpp"

#include <optional>
#include <string_view>
#include <vector>

namespace troupe::sql {

class statement_router final : public dispatcher_component {
public:
  using dispatcher_component::dispatcher_component;

  void reset() { variables_at_ = nullptr; }
  void note_lock_tables() { has_listed_locks_ = true; } ///< Call it for LOCK TABLES.

  /// Adds a schema and its group to the targets. False: the statement waits, or has failed.
  [[nodiscard]] bool add_target(std::string_view schema);
  /// Checks that all targets are usable. False: the statement waits for a move, or has failed.
  /// @pre each target has a branch, which is the client's session in the target's group.
  [[nodiscard]] bool admits_targets();
  [[nodiscard]] std::vector<branch*> branches_of_targets() const; ///< Each only once.
  /// Retries the statement later, or fails it with `otherwise` after `sql.wait_max`.
  void wait(const sql_error& otherwise);
  /// Repeats the statement if a move has caused the error.
  void repeat_or_fail(const sql_error& why);
  /// Ends a statement that has nothing to undo. `otherwise` answers it if there is no error.
  void end_reading(const std::optional<sql_error>& why, step otherwise);

  void execute_plain(); ///< Chooses the group for a plain statement, and runs it there.
  void pass_plain(branch& to); ///< Sends the statement to `to`, and relays the answer.

private:
  [[nodiscard]] std::optional<sql_error> check_session(const target& x) const;
  [[nodiscard]] bool can_be_repeated() const;
  [[nodiscard]] branch* choose_for_plain();
  [[nodiscard]] bool reads_a_copy();
  [[nodiscard]] bool needs_watch(const branch& at) const;
  [[nodiscard]] bool watches_functions(branch& at);
  void watch_function(branch& at);
  void judge_function();

  branch* variables_at_ = nullptr; // The session's user variables are there.
  // Any table locks come from LOCK TABLES, not from FLUSH.
  bool has_listed_locks_ = false;
};

} // namespace troupe::sql
