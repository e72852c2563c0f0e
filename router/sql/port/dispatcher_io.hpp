/// Executes one client's commands in the SQL proxy ("port"), in the server groups (each a master
/// with its slaves) that have the data. Call `open`, then `execute` for each command, then `leave`.
/// The dispatcher splits a command into statements, plans each (`router/sql/plan/plan.hpp`), hands
/// the plan to one of its components, and sends the answer. With a single group and no sharding
/// map, it forwards commands unread. A *branch* is the client's session in one group, and the
/// *leader* is the branch that was used last. Runs on the port's event loop.
#pragma once

#include "router/sql/port/branch_set_io.hpp"
#include "router/sql/port/coordinator_io.hpp"
#include "router/sql/port/ddl_runner_io.hpp"
#include "router/sql/port/dispatcher_component_io.hpp"
#include "router/sql/port/id_assigner_io.hpp"
#include "router/sql/port/piece_runner_io.hpp"
#include "router/sql/port/prepared_runner_io.hpp"
#include "router/sql/port/router_io.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace troupe::sql {

class dispatcher final : public std::enable_shared_from_this<dispatcher> {
public:
  using step = dispatcher_component::step;

  /// @param servers the group that has checked the login.
  dispatcher(
    port_groups& groups, sql::servers& servers, executor_owner& client, login_info login);

  // -- for the client; `executor` describes the functions without a comment

  void open(bool omits_init_connect) {
    branches_.leader()->executor().open(omits_init_connect);
  }
  void reset(); ///< Serves COM_RESET_CONNECTION.
  void execute(std::string_view payload, std::size_t size); ///< `upload` adds any rest.
  [[nodiscard]] bool expects_upload() const; ///< More of a command or file is due.
  [[nodiscard]] std::size_t upload(std::string_view bytes); ///< Returns the bytes taken.
  void go_on(); ///< Resumes the answer after the client's output has drained.
  void interrupt(bool with_connection); ///< Serves KILL QUERY, or KILL CONNECTION.
  void leave(); ///< Releases the server connections, because the client is gone.
  void describe(client_row& row) const; ///< Fills in the row for SHOW PROCESSLIST.
  [[nodiscard]] std::size_t held_bytes() const; ///< The memory in use for this client.
  [[nodiscard]] const auto& credentials() const { return branches_.login().credentials; }
  /// Returns the session with the newest settings.
  [[nodiscard]] client_session& session() const { return branches_.leader()->session(); }
  /// Returns the group that has checked the login.
  [[nodiscard]] sql::servers& servers() const { return *login_servers_; }
  [[nodiscard]] const std::string& database() const {
    return is_direct_ ? session().database() : branches_.database;
  }
  [[nodiscard]] bool in_transaction() const;
  [[nodiscard]] std::uint16_t status() const; ///< The MySQL server status flags.
  /// Whether a session has state such as a lock, or has called a routine that may have taken one.
  [[nodiscard]] bool may_have_lock() const;
  /// Whether the statement or transaction uses a schema that is blocked for a move between groups.
  [[nodiscard]] bool uses_held() const { return coordinator_.uses_held(); }
  /// Ends the client if its locks or variables stay behind in a group that its database has left.
  void map_changed();

  // -- for the branches and the components

  /// Plans and runs the first statement in `text`. `is_payload`: the command can be forwarded as
  /// is.
  void begin_statement(std::string_view text, bool is_payload);
  [[nodiscard]] plan_context context() const; ///< What the planner must know.
  /// Whether planning or merging would block the loop for some milliseconds.
  [[nodiscard]] bool is_long_work() const;
  /// Runs `work` on a worker thread. @pre `work` owns its data, as the client may leave meanwhile.
  void in_worker(std::function<void()> work, step then);
  /// Sends a command to the leader `to`, and relays the answer to the client.
  void pass(branch& to, std::string_view payload, step then);
  void take_answer(std::string_view bytes);       ///< Takes a chunk of a server's answer.
  [[nodiscard]] relay_options relay_part() const; ///< How to rewrite that answer.
  /// Back-pressure: calls `then` once the client's unsent output is at most `unsent_max`.
  void with_room(step then);
  void passed();                  ///< Ends a statement that a server has answered.
  void conclude(bool has_failed); ///< Starts the next statement, or ends the command.
  /// Ends the client's connection. It gets `why`, unless that is null or the answer has begun.
  /// @param is_unanswered a branch will never answer what it was asked.
  void end(const sql_error* why, bool is_unanswered = false);

  /// Wraps a callback that may come after the client has left.
  template <class Callback>
  [[nodiscard]] auto guarded(Callback what) {
    return [weak = weak_from_this(), what = std::move(what)](const auto&... arguments) {
      if (const auto self = weak.lock();
          self && (self->client_ || self->coordinator_.is_committing()))
        what(arguments...);
    };
  }

  /// Returns null when the client has left.
  [[nodiscard]] executor_owner* client() const { return client_; }
  [[nodiscard]] sql::relay& relay() { return relay_; }
  [[nodiscard]] id_assigner& ids() { return ids_; }
  [[nodiscard]] piece_runner& pieces() { return pieces_; }
  [[nodiscard]] prepared_runner& prepared() { return prepared_; }
  [[nodiscard]] ddl_runner& ddl() { return ddl_; }

private:
  friend class dispatcher_component;
  using kind = plan::kind;

  void take_command();
  void take_rest(std::optional<sql_error> why);
  void route();
  void plan_in_worker();
  void follow_plan();
  void execute_plan();
  [[nodiscard]] bool has_more() const { return plan_.length < current_.text.size(); }
  void deliver(std::string_view bytes);
  void answer(query_result x);
  void fail(const sql_error& why);

  port_groups& groups_;
  sql::servers* login_servers_;
  executor_owner* client_;
  bool is_direct_ = true; // No command has been planned yet.

  // The components share these four.
  current_command command_;
  current_statement current_;
  plan plan_;
  std::vector<dispatcher_component::target> targets_;

  branch_set branches_;
  transaction_coordinator coordinator_{*this};
  statement_router router_{*this};
  id_assigner ids_{*this};
  piece_runner pieces_{*this};
  prepared_runner prepared_{*this};
  ddl_runner ddl_{*this};

  // The input of the current command:
  sql::upload upload_; // The rest of a long command, which the dispatcher takes itself.
  std::size_t uploaded_ = 0;
  std::shared_ptr<const std::string> worker_text_; // A copy of the query, for workers.
  bool is_busy_ = false;

  // Its answer:
  branch* active_ = nullptr; // The answer comes from this branch.
  sql::relay relay_;
  std::string held_;
  std::string out_;
  step after_pass_;
  step with_room_;
  bool has_replied_ = false;
};

} // namespace troupe::sql
