/// The *branches* of one client of the SQL proxy: its sessions, one per server group (a master with
/// its slaves). Opens them on demand, keeps their settings equal, and runs internal queries in
/// them. A `step` is a completion callback; an `outcome_step` also gets the error, if any.
#pragma once

#include "router/sql/port/dispatcher_component_io.hpp"

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::sql {

class branch_set final : public dispatcher_component {
public:
  /// @param first the group that has checked the login.
  branch_set(dispatcher& owner, servers& first, login_info login);

  [[nodiscard]] const auto& all() const { return all_; }
  [[nodiscard]] const login_info& login() const { return login_; }
  /// Returns the branch that has executed the last command, and so has the newest settings.
  [[nodiscard]] branch* leader() const { return leader_; }
  /// Finds or creates the branch in `group`. Returns null if that group is not known yet.
  [[nodiscard]] branch* branch_of(std::string_view group);
  /// Returns the branch of the current database, which executes statements without tables.
  [[nodiscard]] branch& home();
  /// Returns what `home` has returned last, or null.
  [[nodiscard]] const branch* former_home() const { return home_; }
  [[nodiscard]] bool has_table_locks() const;

  /// For COM_RESET_CONNECTION: first make `home` the leader, then close all other branches.
  void lead_from_home();
  void keep_only_leader();

  /// Waits until the sessions know what their last commands have changed.
  void settle(step then);
  /// Gives a branch the client's settings and database, and makes it the leader.
  void enter(branch& x, step then);
  /// Enters `x`, and runs one query. The client does not get its answer.
  void ask(branch& x, std::string_view text, result_step done);
  /// Lets a server check a statement without executing it.
  void ask_to_prepare(branch& x, std::string_view text, outcome_step done);
  /// Runs several queries. Enters their branches, unless the batch is parallel.
  void run(batch x, outcome_step done);
  void run_or_fail(batch x, step then) { run(std::move(x), or_fail(std::move(then))); }
  /// Saves the warnings of a piece (a statement's query for one shard) before the next clears them.
  void gather_warnings(branch& at, step then);
  /// Checks for KILL and for the time limit, which a server applies only to each piece.
  [[nodiscard]] std::optional<sql_error> reason_to_stop() const;

  std::string database; ///< The client's current database.
  std::string role;     ///< The client's last SET ROLE.
  last_answer last; ///< ROW_COUNT(), FOUND_ROWS() and the warnings of the last statement.
  branch* last_at = nullptr; ///< The branch whose session knows at least `last`.

private:
  struct batch_run;
  void run_next(const std::shared_ptr<batch_run>& all, std::size_t from);

  login_info login_;
  std::vector<std::unique_ptr<branch>> all_;
  branch* leader_ = nullptr;
  branch* home_ = nullptr;
};

} // namespace troupe::sql
