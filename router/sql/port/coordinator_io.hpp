/// Begins, commits and rolls back a client's transaction in the SQL proxy. The client has one
/// session (*branch*) per server group (a master with its slaves). `sql_transaction` has the rules;
/// this class sends the statements. `step` and `outcome_step` are completion callbacks.
#pragma once

#include "router/sql/port/dispatcher_component_io.hpp"
#include "router/sql/port/transaction.hpp"

#include <cstddef>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

namespace troupe::sql {

class transaction_coordinator final : public dispatcher_component {
public:
  using dispatcher_component::dispatcher_component;

  [[nodiscard]] sql_transaction& state() { return transaction_; }
  [[nodiscard]] const sql_transaction& state() const { return transaction_; }
  /// Whether the transaction may write in several groups.
  [[nodiscard]] bool allows_several() const {
    return write_scope_.value_or(groups_.config().transactions) == transactions::several;
  }
  void reset(); ///< Forgets all state, for COM_RESET_CONNECTION. Sends nothing.

  // These functions execute and answer a statement of the client.
  void begin_transaction();
  void end_transaction();      ///< COMMIT or ROLLBACK.
  void pass_savepoint();       ///< SAVEPOINT, RELEASE or ROLLBACK TO.
  void set_next_transaction(); ///< SET TRANSACTION.
  void set_write_scope(); ///< SET @troupe_transactions, which decides `allows_several`.

  /// Records the accesses. If the transaction forbids them, fails the statement and returns false.
  [[nodiscard]] bool admits_accesses(std::span<sql_access> all);
  /// Adds branches to the transaction; `needs_begin` forces one. The first becomes the current one.
  void join(std::vector<branch*> all, bool needs_begin, outcome_step done);
  // NOLINTNEXTLINE(performance-unnecessary-value-param): `all` is moved.
  void join_or_fail(std::vector<branch*> all, bool needs_begin, auto then) {
    join(std::move(all), needs_begin, or_fail(std::move(then)));
  }
  void note_joined(branch& x); ///< Records the transaction that is open in `x`, if any.
  /// Looks whether the transaction has begun or ended in a group. If it has ended, the other groups
  /// roll back, because a server does not tell a commit from a rollback. `done` gets an error if
  /// the answer to the statement would hide that.
  /// @param executed_at the branch whose statement may have ended it on purpose. Null: none.
  void review(bool has_failed, const branch* executed_at, outcome_step done);
  void commit_all(outcome_step done); ///< After an error, rolls back what is left.
  void roll_back_all(step then);      ///< If that fails, disconnects the client instead.
  /// Commits before a statement that troupe has read completely, as a server would.
  void commit_first(step then);
  /// Commits before DDL and the like, but as a server does only if the statement parses.
  void commit_implicitly(branch& parser, step then);
  void unlock_all(step then); ///< If tables are locked, commits and sends UNLOCK TABLES.
  void statement_ended();     ///< The dispatcher calls it after each statement.

  /// A commit in several groups keeps the dispatcher alive, even if the client leaves.
  [[nodiscard]] bool is_committing() const { return committing_ != nullptr; }
  /// Gives up such a commit, and returns the pointer that has kept the dispatcher alive.
  [[nodiscard]] auto abandon_commit() { return std::exchange(committing_, nullptr); }

  /// Whether the next statement must fail, because the transaction was lost.
  [[nodiscard]] bool is_lost() const { return pending_.has_value(); }
  /// Returns and clears the error for that statement. @pre `is_lost()`.
  [[nodiscard]] sql_error take_loss() { return *std::exchange(pending_, std::nullopt); }

  // A schema's move to another group waits for the transactions that have touched the schema.
  // Before a retry, `untouch` forgets the statement's schemas, unless `keep_touched` was called
  // because the statement holds locks there.
  void touch_targets(); ///< Records the current statement's schemas as touched.
  void untouch();
  void keep_touched() { current_.touched_before = touched_.size(); }
  [[nodiscard]] std::size_t touched_count() const { return touched_.size(); }
  [[nodiscard]] bool uses_held() const; ///< Whether a move waits for a touched schema.

private:
  [[nodiscard]] std::vector<branch*> joined() const;

  sql_transaction transaction_;
  std::optional<transactions> write_scope_; // The value of `@troupe_transactions`.
  std::vector<std::string> touched_;
  std::shared_ptr<dispatcher> committing_;
  std::optional<sql_error> pending_;
};

} // namespace troupe::sql
