/// The session state of a client of the SQL proxy, and which server may execute its next command.
/// The *writer* is its connection to the master, and the *reader* that to a slave.
///
/// Both connections are pooled, and may change between commands. The session learns its state from
/// the servers' *reports* (session tracking). For each command, call `read`, `place_of`, `adopt`,
/// `next_step` and `stepped` until no step is left, `payload_there`, and finally `answered`.
///
/// - `next_step` says what a connection lacks before it can execute a command.
/// - `next_chore` says what has to be read from a connection after a command, because the
///   server has not reported it, or before another client gets the connection.
///
/// Some things cannot be set up again: transactions, locks, temporary tables, variables
/// of the user, roles and cursors. While there are any, `keeps_writer` is true.
/// docs/internals/sql-port.md lists what servers report.
#pragma once

#include "router/sql/protocol/answer.hpp"
#include "router/sql/protocol/gtid.hpp"
#include "router/sql/protocol/packet.hpp"
#include "router/sql/protocol/prepared.hpp"
#include "router/sql/protocol/process_list.hpp"
#include "router/sql/protocol/result.hpp"
#include "router/sql/protocol/settings.hpp"
#include "router/sql/protocol/statement.hpp"
#include "router/sql/protocol/writer_state.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::sql {

/// The start of the MySQL optimizer hint that fixes the timestamp of one write.
constexpr auto time_hint = std::string_view{"/*+ SET_VAR(timestamp="};

/// One of the two connections of a session.
enum class side : std::uint8_t { reader, writer };

/// The session state that is set up on a server connection. Parameters call it `there`.
struct connection_state {
  std::uint64_t session = 0; ///< The id of the session that owns the state.
  std::string database;
  sql::settings settings;           ///< Empty: the server's defaults.
  std::uint64_t insert_id = 0;      ///< The value of LAST_INSERT_ID().
  std::uint64_t transaction = 0;    ///< The open transaction's serial number. 0: none.
  std::uint64_t last_statement = 0; ///< Its serial number. 0: one of troupe's own.
  std::uint64_t last_select = 0;    ///< The statement that has set FOUND_ROWS().
  std::string login_results{}; ///< `character_set_results` after the login, if known.
  /// MySQL's character set of the login, as `SET NAMES` takes it.
  std::optional<std::string> login_names{};
  statements_there statements{};   ///< The statements that are prepared here.
  bool is_new = true;              ///< It has the present global settings.
  bool is_writable = false;        ///< It has seen that its server is not read-only.
  bool reports_changes = false;    ///< The server reports all that troupe needs.
  bool reports_for_client = false; ///< It has the client's `session_track_*` instead.
  bool reports_gtids = false;      ///< MySQL's `session_track_gtids` is on.
  bool has_login_names = true;     ///< `login_names` applies. A MySQL reset undoes that.
  bool takes_many = false;         ///< Several statements in one command.
  bool has_warnings = false;
  bool needs_reset = false;
  bool is_dirty = false;   ///< Another session must reset it.
  bool is_spoiled = false; ///< Another client must not get it: a reset may not suffice.

  /// The database must be selected again, because servers check its privileges only then.
  bool has_old_rights = false;

  /// Records that the connection has executed one of troupe's own statements.
  void interrupt() { last_statement = last_select = 0; }

  /// Records a COM_RESET_CONNECTION.
  void reset();
};

/// A command of a client, and what is known about it.
struct request {
  sql::command command = sql::command::ping;
  statement_info what{};
  answer_kind answer = answer_kind::result;
  std::uint32_t prepared = 0; ///< The client's number of the statement.
  bool is_whole = true;       ///< False: the command is too long to be repeated.
  bool is_bound = false;      ///< The server keeps rows or parameters of it.

  /// Filled in by the caller:
  bool lacks_database = false;           ///< The current database has been dropped.
  std::optional<process_list> clients{}; ///< The process list, if the statement needs it.
  bool has_plain_tables = false;         ///< No table is a view that calls a routine.

  [[nodiscard]] bool executes() const {
    return command == sql::command::query || command == sql::command::execute
           || command == sql::command::execute_bulk;
  }
};

/// Where a request belongs.
enum class destination : std::uint8_t {
  writer,
  either,   ///< It reads no rows. A slave may execute it if the master cannot.
  reader,   ///< A slave that is new enough, if its tables are safe.
  snapshot, ///< The slave that has the snapshot of the transaction.
  conflict, ///< It needs both that snapshot and the master.
};

/// An internal command that sets up a connection (a *step*) or reads its state back (a *chore*).
struct setup_step {
  enum class kind : std::uint8_t {
    reset,
    check_role, ///< Checks that the server is not read-only.
    set_option,
    report, ///< Makes the server report values.
    settings,
    use_database,
    begin,
    rollback,
    close_statement,
    prepare,
    warnings, ///< Recreates the session's warnings on the connection.
    client_tracking,
    read_tracking,
    read_results, ///< Reads the collation of results.
    read_warnings,
    read_found_rows,
    read_locks,
    read_login,   ///< The character set that MySQL has taken from the login.
    login_names,  ///< Sets it again.
    late_reports, ///< Gets the reports that MySQL has held back.
    audit,        ///< Looks for what the server has not reported.
  };
  kind what{};
  std::string payload;
  answer_kind answer = answer_kind::result;
  std::uint32_t statement = 0; ///< The client's number.
  std::size_t rewritten = 0;   ///< The hash of the rewritten text.
  sql::settings settings{};    ///< The connection has these afterwards.
  bool saves = false;          ///< Another client is about to get the connection.
};

/// What follows when the connection of a request is lost.
enum class recovery : std::uint8_t {
  repeat,           ///< Another connection executes it.
  lost_transaction, ///< The client can repeat its transaction.
  unknown_outcome,  ///< It may have been executed.
  lost_session,     ///< The client has to connect again.
};

/// What a session begins with.
struct session_start {
  std::uint32_t client = 0; ///< The connection id, which is not 0.
  std::string database{};
  bool takes_many = false;    ///< The client may send several statements in one command.
  bool reads_reports = false; ///< The client has CLIENT_SESSION_TRACK.
  sql::tracking tracking{};
  std::uint32_t version = syntax{}.version;
  bool is_mysql = false;
};

/// What a client can ask about its last statements, apart from any connection.
struct last_answer {
  std::int64_t row_count = 0;
  std::optional<std::uint64_t> found_rows = 0; ///< None: only a connection knows them.

  /// The answer to SHOW WARNINGS. Empty: there are none. None: as above.
  std::optional<std::string> warnings = std::string{};
};

class client_session {
public:
  explicit client_session(session_start start);

  /// Classifies a command. `payload` is only its beginning unless `is_whole`.
  [[nodiscard]] request read(std::string_view payload, bool is_whole = true) const;

  /// Returns an error if the request must be rejected without asking a server.
  [[nodiscard]] std::optional<sql_error> refusal(const request& x);

  /// The answer to SHOW WARNINGS or ERRORS, if no connection has them any more.
  [[nodiscard]] std::optional<std::string> saved_answer(const request& x);

  /// Decides whether the master or a slave should execute the request.
  [[nodiscard]] destination place_of(const request& x) const;

  /// Returns the read consistency that the statement or session has asked for, or `otherwise`.
  [[nodiscard]] read_freshness reads_of(const request& x, read_freshness otherwise) const;

  /// Takes over a connection that may have another session's state. Call it before `next_step`.
  void adopt(connection_state& there) const;

  /// Returns the next step on a connection; none if it is ready.
  [[nodiscard]] std::optional<setup_step>
  next_step(const request& x, connection_state& there, sql::side side) const;

  /// Returns what has to be done between two commands; none if nothing.
  /// @param saves the connection must keep nothing that the session may need.
  [[nodiscard]] std::optional<setup_step>
  next_chore(const connection_state& there, sql::side side, bool saves) const;

  /// Returns the step that has to precede a SELECT of troupe's own at the writer, if any.
  [[nodiscard]] std::optional<setup_step> step_before_select() const;

  /// Whether `x` asks about an earlier statement that only the reader knows.
  [[nodiscard]] bool needs_saved_reader(const request& x) const;

  /// Records that a step has succeeded, or that a chore has ended. `bytes` is its answer.
  void stepped(
    const setup_step& x, const sql_answer& answer, std::string_view bytes,
    connection_state& there, sql::side side);

  /// Rewrites a request's payload for a connection that needs no further step. None: send it as is.
  [[nodiscard]] std::optional<std::string>
  payload_there(const request& x, std::string_view payload, connection_state& there);

  /// The reports that the client gets with the answer.
  [[nodiscard]] reports reports_for(const connection_state& there) const;

  /// Whether the client may get this outcome from a slave. Errors qualify only for KILL and
  /// timeouts, because the master may have tables, rights and limits that a slave lacks.
  [[nodiscard]] static bool is_final(const answer_end& x);

  /// Updates the session from a server's answer. `is_small`: troupe could buffer the whole answer.
  void answered(
    const request& x, std::string_view payload, const sql_answer& answer,
    connection_state& there, sql::side side, bool is_small = true);

  void answered_itself(); ///< Records that troupe itself has answered with an OK.

  void refused(const request& x); ///< Records that troupe has answered with an error.
  void closed_statement(std::uint32_t number); ///< Forgets that prepared statement.

  /// Forgets everything but the database, a role and its own writes.
  void reset();

  /// Records that another client has taken the connection, after any needed state was saved.
  void gave_up(sql::side side);

  /// Records the loss of a connection and of the state on it. `sent` is as for `after_loss`.
  void lost(sql::side side, bool sent);

  /// Decides how to recover a request whose connection has broken. Call it before `lost`.
  /// @param sent the server may have executed the request.
  [[nodiscard]] recovery after_loss(const request& x, bool sent, sql::side side) const;

  /// Like `after_loss`, if the master has answered that it is read-only.
  [[nodiscard]] recovery after_read_only(const request& x, const answer_end& out) const;

  /// Aborts the transaction. The next chores roll it back.
  void abort_transaction();

  void pin() { writer_.pin(); } ///< Ties all further statements to one connection.
  void set_takes_many(bool x) { start_.takes_many = x; }

  /// Records the master's position, which includes all writes of the client.
  void has_seen(const sql::position& x) { writes_.recover(x); }

  [[nodiscard]] bool in_transaction() const {
    return (status_ & status_in_transaction) != 0;
  }
  [[nodiscard]] bool keeps_writer() const {
    return in_transaction() || writer_.keeps_next || keeps_state();
  }

  /// Whether state other than a transaction, such as a lock, ties the session to its writer.
  [[nodiscard]] bool keeps_state() const {
    return writer_.is_pinned() || writer_.locks.any() || !writer_.unfinished.empty();
  }

  /// Whether MySQL may hold back reports of changes. If so, the next chore gets them. Call
  /// it before a slave reads.
  [[nodiscard]] bool asks_for_late_reports();

  /// Whether a trigger, view or routine may have left something on the writer.
  [[nodiscard]] bool may_hide_state() const {
    return writer_.chores.has(sql::chores::save);
  }

  /// Whether an *audit* (a search for unreported state) has released a lock unknown to troupe.
  [[nodiscard]] bool has_lost_lock() const { return has_lost_lock_; }

  /// Whether the writer has state that a hand-over may lose, such as the last value of a sequence.
  [[nodiscard]] bool is_attached() const;

  /// Returns the name hashes of the routines called since the last audit for unreported state.
  [[nodiscard]] const std::vector<std::uint64_t>& routines() const { return routines_; }

  /// The number that the client gets for the next prepared statement.
  [[nodiscard]] std::uint32_t next_prepared() const { return prepared_.numbers.last + 1; }

  /// The memory of its prepared statements.
  [[nodiscard]] std::size_t held_bytes() const { return prepared_.held_bytes(); }

  /// The text of a statement. Empty for other commands.
  [[nodiscard]] std::string_view
  text_of(const request& x, std::string_view payload) const;

  /// Returns the database that unqualified names in `x` refer to.
  [[nodiscard]] const std::string& database_of(const request& x) const;

  /// A variable such as `wait_timeout`. None unless the session has set it.
  [[nodiscard]] std::optional<std::chrono::seconds> timeout(std::string_view name) const;

  /// Returns the OK packet that ends the login. `number` is its sequence id.
  [[nodiscard]] std::string welcome(std::uint8_t number) const;

  [[nodiscard]] std::uint16_t status() const { return status_; }
  [[nodiscard]] const sql::syntax& syntax() const { return syntax_; }
  [[nodiscard]] const std::string& database() const { return start_.database; }

  /// The client's own writes. Null if they are not known.
  [[nodiscard]] const sql::position* position() const { return writes_.known(); }

  // For a client with a session in each of several groups:

  /// Takes the settings of the session that the client has used last.
  /// @pre neither has a chore.
  void follow(const client_session& other);

  /// The next command is executed in this database.
  void use(std::string_view name);

  /// Prepares a statement when it is first executed here.
  void share(std::uint32_t number, sql::prepared statement);

  [[nodiscard]] sql::last_answer last_answer() const;
  void take_over(const sql::last_answer& x); ///< Adopts another session's `last_answer`.

  /// Returns the prepared statement with the client's id `number`, or null.
  [[nodiscard]] const sql::prepared* prepared(std::uint32_t number) const {
    return prepared_.find(number);
  }
  [[nodiscard]] const sql::settings& settings() const { return settings_; }
  [[nodiscard]] bool takes_many() const { return start_.takes_many; }
  [[nodiscard]] bool has_table_locks() const { return writer_.locks.has_tables; }

  /// Whether a transaction that begins now is read-only.
  [[nodiscard]] bool is_read_only() const { return reads_.is_read_only; }

  /// Changes when a transaction ends. Within one, it stays.
  [[nodiscard]] std::uint64_t transaction_number() const { return transaction_; }

  /// A variable, such as `timestamp`, that changes results and that `follow` cannot take.
  [[nodiscard]] const std::string& local_setting() const { return local_setting_; }

private:
  /// Who knows a fact about the last statements.
  enum class holder : std::uint8_t { session, reader, writer, nobody };

  /// Whether the writer has a value for LASTVAL(). A default, a trigger or a routine makes one
  /// `possible`. It is `lost` when another client gets the connection.
  enum class sequence_value : std::uint8_t { none, possible, present, lost };

  struct read_rules {
    std::optional<read_freshness> level{};
    bool is_read_only = false;
    bool has_snapshots = true; ///< REPEATABLE READ
    bool needs_master = false;
  };

  struct last_statements {
    std::uint64_t number = 0;
    std::uint64_t select = 0; ///< The number of the one that has set FOUND_ROWS().
    std::int64_t row_count = 0;
    std::uint64_t found_rows = 0;
    holder of_found_rows = holder::session;
    holder of_warnings = holder::session;
    std::string warnings{}; ///< The answer to SHOW WARNINGS. Empty: there are none.
    std::uint64_t warning_count = 0;
    std::uint64_t error_count = 0;
    std::string cause{}; ///< A read that gives these warnings again, as a payload.

    /// Gives up what only this connection knows.
    void lose(holder x) {
      for (auto* each : {&of_found_rows, &of_warnings})
        if (*each == x)
          *each = holder::nobody;
    }
  };

  [[nodiscard]] static holder holder_of(sql::side x) {
    return x == sql::side::reader ? holder::reader : holder::writer;
  }

  // In session.cpp:
  [[nodiscard]] bool is_repeatable(const request& x) const;
  [[nodiscard]] bool may_read_elsewhere() const;
  [[nodiscard]] destination place_in_snapshot(const request& x) const;
  void take_reports(const answer_end& out, connection_state& there);
  void take_settings();
  void take_status(std::uint16_t status, connection_state& there);
  void take_transaction(
    const request& x, const answer_end& out, connection_state& there, sql::side side);
  void take_state(const request& x, std::string_view payload, const answer_end& out);
  void take_locks(const request& x, std::string_view payload, bool has_failed);
  void take_last(
    const request& x, const answer_end& out, connection_state& there, sql::side side);
  void answered_prepared(
    const request& x, std::string_view payload, const sql_answer& answer,
    connection_state& there);
  void take_local_setting(const std::string& name);

  // In session_steps.cpp:
  [[nodiscard]] std::optional<setup_step>
  first_step(const connection_state& there, sql::side side) const;
  [[nodiscard]] std::optional<setup_step> context_step(
    const request& x, sql::settings wanted, const std::string& wanted_database,
    connection_state& there, sql::side side) const;
  [[nodiscard]] std::optional<setup_step>
  prepare_step(const request& x, connection_state& there, sql::side side) const;
  [[nodiscard]] std::optional<setup_step>
  last_step(const request& x, const connection_state& there, sql::side side) const;
  [[nodiscard]] std::optional<setup_step> next_query(bool saves) const;
  [[nodiscard]] std::optional<std::string>
  rewritten(const request& x, std::string_view text, const connection_state& there) const;
  [[nodiscard]] bool has_stale_transaction(const connection_state& there) const;
  void take_rows(
    const setup_step& x, const std::vector<sql_row>& rows, connection_state& there);
  void take_results(const setup_step& x, const sql_row& row, connection_state& there);
  /// Takes the answer to a step that asks for rows.
  void take_answer(
    const setup_step& x, std::string_view bytes, connection_state& there, sql::side side);
  void take_warnings(std::string_view bytes);
  void chore_failed(connection_state& there, sql::side side);
  [[nodiscard]] std::optional<setup_step>
  own_chore(const connection_state& there, sql::side side, bool saves) const;
  [[nodiscard]] setup_step login_step(const connection_state& there) const;
  [[nodiscard]] std::string all_reports(const connection_state& there) const;
  [[nodiscard]] static setup_step warnings_step();
  void take_report(const answer_end& out, connection_state& there);

  // Also there, for MySQL. `next` is what would follow otherwise.
  [[nodiscard]] std::optional<setup_step>
  mysql_step(const request& x, std::optional<setup_step> next, sql::side side) const;
  void look_for_time_hint(const request& x, std::string_view payload);
  void look_for_default_time(std::string_view payload);
  [[nodiscard]] std::optional<setup_step> mysql_chore(
    const connection_state& there, std::optional<setup_step> next, sql::side side,
    bool saves) const;
  void take_mysql_ending(
    const request& x, const answer_end& out, const connection_state& there);
  void take_late_reports(const answer_end& out, connection_state& there);

  session_start start_; // Is updated with the current values.
  tracking first_tracking_;
  std::uint64_t id_;
  bool is_name_of_login_ = true; // The database is in the character set of the client.
  sql::settings settings_;       // Empty until a server has reported them.
  std::uint16_t status_ = status_autocommit;
  prepared_registry prepared_;
  last_statements last_;
  std::uint64_t insert_id_ = 0; // A guess until the writer is saved.
  own_writes writes_;

  // What follows from `settings_` and `status_`:
  sql::syntax syntax_;
  read_rules reads_;

  std::uint64_t transaction_ = 1;           // The number of the present or next one.
  std::optional<sql::side> transaction_at_; // Where it reads, once that is decided.

  writer_state writer_;
  std::string local_setting_;
  std::optional<sql_error> divergence_; // From `guard_report`. All statements get it.
  std::vector<std::uint64_t> routines_;
  sequence_value sequence_ = sequence_value::none;
  bool has_lost_lock_ = false;
  bool has_restored_ = false; // The next report has what SET STATEMENT has restored.
};

} // namespace troupe::sql
