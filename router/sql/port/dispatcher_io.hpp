/// Executes the commands of one client in the groups that have its data.
///
/// The client has a *branch*, with a session of its own, in each group that it uses. The
/// dispatcher plans each statement (`router/sql/plan/plan.hpp`), lets the branches execute its
/// pieces, and keeps them in step: settings, the transaction, and what a client can ask about
/// its last statement. Before a single group without a map, commands pass unread.
///
/// A function that takes a `step` calls it when it is done. If it fails, it answers the client
/// instead. Runs on the loop of the SQL port.
#pragma once

#include "actors/base/time.hpp"
#include "router/sql/plan/plan.hpp"
#include "router/sql/port/branch_io.hpp"
#include "router/sql/port/groups_io.hpp"
#include "router/sql/port/statements.hpp"
#include "router/sql/port/sums.hpp"
#include "router/sql/port/transaction.hpp"
#include "router/sql/protocol/result.hpp"
#include "router/sql/relay/relay.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace troupe::sql {

class dispatcher final : public std::enable_shared_from_this<dispatcher> {
public:
  /// @param servers the group that has checked the login.
  dispatcher(
    port_groups& groups, sql::servers& servers, executor_owner& client, login_info login);

  // As those of `executor`:
  void open(bool omits_init_connect) { leader_->executor().open(omits_init_connect); }
  void reset();
  void execute(std::string_view payload, std::size_t size);
  [[nodiscard]] bool expects_upload() const;
  [[nodiscard]] std::size_t upload(std::string_view bytes);
  void go_on();
  void interrupt(bool with_connection);
  void leave();
  void describe(client_row& row) const;
  [[nodiscard]] std::size_t held_bytes() const;
  [[nodiscard]] const sql::credentials& credentials() const { return login_.credentials; }

  /// The one with the newest settings.
  [[nodiscard]] client_session& session() const { return leader_->session(); }

  /// The group that has checked the login.
  [[nodiscard]] sql::servers& servers() const { return *login_servers_; }

  [[nodiscard]] const std::string& database() const {
    return is_direct_ ? session().database() : database_;
  }
  [[nodiscard]] bool in_transaction() const;
  [[nodiscard]] std::uint16_t status() const;
  [[nodiscard]] bool may_have_lock() const;

  /// Whether its statement or transaction uses a schema that is held.
  [[nodiscard]] bool uses_held() const;

  /// Ends the client if its locks or variables stay behind in a group that its database has left.
  void map_changed();

  // For `branch`:
  void take_answer(std::string_view bytes);

  /// @param is_unanswered a branch will never answer what it was asked.
  void end(const sql_error* why, bool is_unanswered = false);

private:
  using kind = plan::kind;
  using step = std::function<void()>;
  using outcome_step = std::function<void(const std::optional<sql_error>&)>;
  using result_step = std::function<void(query_result)>;

  /// A schema of the statement.
  struct target {
    std::string schema;
    sql::branch* branch = nullptr; ///< Null: no group has it.
  };

  /// A statement of troupe's own, or a piece whose answer the client does not get.
  struct order {
    sql::branch* branch = nullptr;
    std::string text;
  };

  /// Orders that are executed one after the other, or those of each group so.
  struct batch {
    std::vector<order> orders{};
    bool is_parallel = false;
    bool is_of_client = false; ///< KILL ends it, and its warnings count.
    std::size_t bytes_max = std::size_t{16} << 20;

    /// An error ends the batch. Empty: the first error of a server does.
    std::function<std::optional<sql_error>(std::size_t, query_result)> take{};
    std::function<bool(std::size_t)> skips{};
  };
  struct batch_run;

  /// The statement that is being executed.
  struct present_statement {
    std::string_view text{}; ///< With those that follow it.
    bool is_payload = false; ///< The command can be passed on as it is.
    time_point since{};
    std::size_t touched_before = 0;
    std::optional<std::uint64_t> first_id{};
    std::optional<std::uint64_t> insert_id{};
    std::shared_ptr<id_claim> claim{};
    sql_given_ids admitted_ids{};
    bool has_listed = false;
    bool has_sent = false;
    bool uses_relay = false;
    bool holds_answer = false; ///< Until what follows it has succeeded.
    std::optional<sql_error> swallowed{};
    sql_ending ending{};
    query_result warnings{};
    std::optional<std::vector<sql_values>>
      write_counts{}; ///< Before it called a function.
  };

  /// For callbacks that may come after the client has left.
  template <class Callback>
  [[nodiscard]] auto guarded(Callback what) {
    return [weak = weak_from_this(), what = std::move(what)](const auto&... arguments) {
      if (const auto self = weak.lock(); self && (self->client_ || self->committing_))
        what(arguments...);
    };
  }

  // In dispatcher_io.cpp:
  void take_command();
  void take_rest(std::optional<sql_error> why);
  void begin_statement(std::string_view text, bool is_payload);
  void route();
  void follow_plan();
  [[nodiscard]] bool is_long_work() const;
  void in_worker(std::function<void()> work, step then);
  void plan_in_worker();
  void execute_plan();
  [[nodiscard]] plan_context context() const;
  [[nodiscard]] std::string_view own_text() const {
    return now_.text.substr(0, plan_.length);
  }
  [[nodiscard]] bool has_more() const { return plan_.length < now_.text.size(); }
  [[nodiscard]] sql_relay_part relay_part() const;
  void deliver(std::string_view bytes);
  void answer(query_result x);
  void fail(const sql_error& why);
  void conclude(bool has_failed);
  void with_room(step then);

  // In dispatcher_routes_io.cpp:
  [[nodiscard]] sql::branch* branch_of(std::string_view group);
  [[nodiscard]] sql::branch& home();
  [[nodiscard]] bool add_target(std::string_view schema);
  [[nodiscard]] bool admits_targets();
  [[nodiscard]] std::optional<sql_error> check_session(const target& x) const;
  void wait(const sql_error& otherwise);
  [[nodiscard]] bool can_be_repeated() const;
  void repeat_or_fail(const sql_error& why);
  [[nodiscard]] bool reads_a_copy();
  void execute_plain();
  [[nodiscard]] sql::branch* choose_for_plain();
  void pass_plain(sql::branch& to);
  void pass(sql::branch& to, std::string_view payload, step then);
  void passed();

  // In dispatcher_orders_io.cpp:
  void settle(step then);
  void enter(sql::branch& x, step then);
  void ask(sql::branch& x, std::string_view text, result_step done);
  void ask_to_prepare(sql::branch& x, std::string_view text, outcome_step done);
  [[nodiscard]] std::optional<sql_error> reason_to_stop() const;
  void run(batch x, outcome_step done);
  void run_next(const std::shared_ptr<batch_run>& all, std::size_t from);
  void gather_warnings(sql::branch& at, step then);
  void find_insert_id(std::size_t from, std::function<void(std::uint64_t)> done);
  void give_insert_id(sql::branch& to, const step& then);

  // In dispatcher_transactions_io.cpp:
  [[nodiscard]] std::vector<sql::branch*> joined() const;
  [[nodiscard]] bool is_autocommit() const {
    return (session().status() & sql_autocommit) != 0;
  }
  [[nodiscard]] bool has_table_locks() const;
  [[nodiscard]] bool allows_several() const {
    return transactions_.value_or(groups_.config().transactions)
           == sql::transactions::several;
  }
  [[nodiscard]] bool admits_accesses(std::span<sql_access> all);
  [[nodiscard]] bool needs_watch(const sql::branch& at) const;
  void watch_function(sql::branch& at);
  void judge_function();
  void note_joined(sql::branch& x);
  void join(std::vector<sql::branch*> all, bool needs_begin, outcome_step done);
  void review(bool has_failed, const sql::branch* executed_at, outcome_step done);
  void commit_all(outcome_step done);
  void roll_back_all(step then);
  void commit_first(step then);
  void commit_implicitly(sql::branch& parser, step then);
  void unlock_all(step then);
  void begin_transaction();
  void end_transaction();
  void pass_savepoint();

  // In dispatcher_ids_io.cpp:
  [[nodiscard]] bool has_values(const plan& x, const step& again);
  [[nodiscard]] bool may_insert(
    const std::string& database, const std::string& table, std::string_view column,
    const step& again);
  void ask_for_ids(id_wish wish, const step& again);
  void look_for_ids(const id_wish& x, const std::string& index, const step& then);

  // In dispatcher_slots_io.cpp:
  void execute_pieces();
  [[nodiscard]] std::vector<sql::branch*> branches_of_targets() const;
  void pass_piece(std::size_t i, sql_relay_part part, step then);
  void append_from(std::size_t i);
  void merge_round();
  void read_round(const sql::merge_round& round);
  void end_reading(const std::optional<sql_error>& why, step otherwise);
  void write_pieces();
  void write_within(const outcome_step& done);
  void undo_pieces(const sql_error& why);
  void answer_write();
  void lock_tables();
  void note_ids(const sql_ending& x);

  // In dispatcher_prepared_io.cpp:
  void take_prepared_command();
  void prepare();
  [[nodiscard]] bool share_prepared(sql::branch& to);
  void close_prepared(std::size_t from);
  void put_parameters();
  void plan_bulk();

  // In dispatcher_jobs_io.cpp:
  void define();
  void
  open_job(job_opening x, std::function<void(std::uint64_t)> opened, outcome_step failed);
  void finish_job(
    const std::string& database, std::uint64_t job,
    const std::function<void(const keeper_reply&)>& done);
  void await_job(const job_wait& x, const std::function<void(const keeper_reply&)>& done);
  void run_job(job_opening::kind what, const outcome_step& done);
  void repair_copies();
  void create_database(std::vector<std::string> groups);
  void drop_database();
  void show_databases();
  void change_accounts();

  port_groups& groups_;
  sql::servers* login_servers_;
  executor_owner* client_; // Null when it has left.
  login_info login_;
  std::vector<std::unique_ptr<sql::branch>> branches_;
  sql::branch* leader_ = nullptr; // That has executed the last command.
  bool is_direct_ = true;         // No command has been planned yet.

  // The session:
  std::string database_;
  std::string role_; // The last SET ROLE.
  std::optional<sql::transactions> transactions_;
  sql::branch* home_ = nullptr; // Of `database_`, when it was last needed.
  sql::branch* variables_at_ = nullptr;
  prepared_statements statements_;
  bool has_listed_locks_ = false; // Its table locks, if any, are of LOCK TABLES.
  bool has_set_insert_id_ = false;
  std::set<std::string> allowed_inserts_; // That a server has prepared.
  last_answer last_;
  sql::branch* last_at_ = nullptr; // Its session knows as much, or more.
  std::uint64_t stamp_ = 0;        // Counts statements.
  std::uint64_t insert_id_ = 0;    // Unless a branch has a newer one.
  std::uint64_t insert_id_stamp_ = 0;

  // The transaction:
  sql_transaction transaction_;
  std::vector<std::string> touched_;       // Schemas.
  std::shared_ptr<dispatcher> committing_; // Itself, until all groups have answered.
  std::optional<sql_error> pending_;       // For the next statement.

  // The present command:
  command command_ = command::ping;
  std::string payload_;
  std::size_t size_ = 0;
  sql::upload upload_; // The rest of a long one, which the dispatcher takes itself.
  std::size_t uploaded_ = 0;
  sql::branch* active_ = nullptr; // Whose answer passes.
  std::uint32_t number_ = 0;      // Of its prepared statement.
  prepared_statements::entry* prepared_ = nullptr;
  std::vector<std::string> texts_; // Of that, with the values of its parameters.
  bulk_write bulk_;
  std::shared_ptr<const std::string> worker_text_; // A copy of the query, for workers.
  std::size_t merged_values_ = 0;
  present_statement now_;
  plan plan_;
  std::vector<target> targets_;
  write_results results_;
  relay relay_;
  std::string held_;
  std::string out_;
  step after_pass_;
  step with_room_;
  bool is_busy_ = false;
  bool has_replied_ = false;
  bool is_interrupted_ = false;
};

} // namespace troupe::sql
