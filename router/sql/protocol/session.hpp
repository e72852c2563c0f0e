/// What a client's connection has set up, and which server may execute its next command.
///
/// A client has one session. It uses up to two connections to servers, one to the master
/// and one to a slave, which may change between two commands. `next_step` says what a
/// connection lacks before it can execute a command: settings, the database, prepared
/// statements, and the client's own writes. So others can use the connections while the
/// client is idle.
///
/// Some things cannot be set up again: transactions, locks, temporary tables, variables
/// of the user, and cursors. While there are any, `keeps_writer` is true.
#pragma once

#include "router/sql/protocol/answer.hpp"
#include "router/sql/protocol/command.hpp"
#include "router/sql/protocol/gtid.hpp"
#include "router/sql/protocol/prepared.hpp"
#include "router/sql/protocol/statement.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace troupe::router {

/// What a connection to a server has of a session.
struct sql_connection_state {
  std::uint64_t session = 0; ///< Whose state it is.
  std::string database;
  std::uint64_t settings = 0;      ///< Number of the last setting that it has.
  std::uint64_t settings_hash = 0; ///< Of all settings.
  std::uint64_t insert_id = 0;     ///< The value of LAST_INSERT_ID().
  bool reports_changes = false;    ///< The server reports GTIDs and changes.
  bool takes_many = false;         ///< Several statements in one command.
  bool needs_reset = false;
  bool has_hidden_changes = false; ///< Another session must reset it.

  /// Servers look at the rights on a database when a connection begins to use it. So it
  /// has to begin anew now and then.
  bool has_old_rights = false;
  sql_statements_there statements{};
};

/// A command of a client, and what is known about it.
struct sql_request {
  sql_command command{};
  sql_statement what{};
  sql_answer_kind answer = sql_answer_kind::result;
  std::uint32_t prepared = 0; ///< The client's number of the statement.
  bool is_whole = true;       ///< Otherwise it is too long to be repeated.
};

/// What has to be done on a connection before it can execute a request.
struct sql_step {
  enum class kind : std::uint8_t {
    reset,
    report_changes,
    set_option,
    use_database,
    setting,
    insert_id,
    own_writes, ///< Waits until the slave has the client's writes.
    prepare,
  };
  kind what{};
  std::string payload;
  sql_answer_kind answer = sql_answer_kind::result;
  std::uint64_t number = 0; ///< Of the setting or statement.
};

/// What follows when the connection of a request is lost.
enum class sql_recovery : std::uint8_t {
  repeat,           ///< Another connection executes it.
  lost_transaction, ///< The client can repeat its transaction.
  unknown_outcome,  ///< It may have been executed.
  lost_session,     ///< The client has to connect again.
};

class sql_session {
public:
  /// Each client of the process has its own number, which is not 0.
  sql_session(std::uint32_t client, std::string database, bool takes_many)
      : id_{client}, database_{std::move(database)}, takes_many_{takes_many} {}

  /// Classifies a command. `payload` may be only its beginning.
  [[nodiscard]] sql_request read(std::string_view payload);

  /// Where a request belongs. `reader` only if nothing ties the session to the master.
  [[nodiscard]] sql_place
  place_of(const sql_request& x, const sql_known_writes& known) const;

  /// Takes over a connection that may have the state of another session. Call it before
  /// `next_step`.
  void adopt(sql_connection_state& there) const;

  /// Returns the next step on a connection; none if it is ready. `has` says what the
  /// server is known to have replicated. The master has everything.
  [[nodiscard]] std::optional<sql_step> next_step(
    const sql_request& x, const sql_connection_state& there, const sql_position* has,
    std::chrono::milliseconds wait) const;

  /// A step has succeeded.
  void stepped(const sql_step& x, const sql_answer& answer, sql_connection_state& there);

  /// Makes the payload of a request fit for a connection that needs no further step.
  [[nodiscard]] std::string payload_there(
    const sql_request& x, std::string_view payload, sql_connection_state& there);

  /// The request has been answered. `by_writer`: by the master.
  void answered(
    const sql_request& x, std::string_view payload, const sql_answer& answer,
    sql_connection_state& there, bool by_writer);

  /// Whether the request is about a prepared statement that does not exist.
  [[nodiscard]] bool is_unknown(const sql_request& x) const;

  /// Forgets everything but the database and its own writes.
  void reset();

  /// The connection to the master is lost, and with it what it has kept.
  /// @param sent as for `after_loss`.
  void lost_writer(bool sent);

  /// Call it before `lost_writer`.
  /// @param sent the server may have executed the request.
  /// @param by_writer the master has it, which would execute a write that looks like a
  ///   read.
  [[nodiscard]] sql_recovery
  after_loss(const sql_request& x, bool sent, bool by_writer) const;

  void set_takes_many(bool x) { takes_many_ = x; }

  [[nodiscard]] bool in_transaction() const { return in_transaction_; }
  [[nodiscard]] bool keeps_writer() const {
    return in_transaction_ || keeps_next_ || keeps_state();
  }

  /// Something besides a transaction.
  [[nodiscard]] bool keeps_state() const {
    return keeps_connection_ || keeps_session_ || !unfinished_.empty();
  }

  /// The number that the client gets for the next prepared statement.
  [[nodiscard]] std::uint32_t next_prepared() const { return last_prepared_ + 1; }
  [[nodiscard]] std::uint16_t status() const;
  [[nodiscard]] const std::string& database() const { return database_; }
  [[nodiscard]] const sql_position& position() const { return position_; }

private:
  struct setting {
    std::uint64_t number = 0;
    std::string subject;
    std::string text;
  };

  [[nodiscard]] bool is_repeatable(const sql_request& x) const;
  [[nodiscard]] std::optional<sql_step>
  next_state(const sql_request& x, const sql_connection_state& there) const;
  void take_outcome(const sql_request& x, const sql_outcome& out, bool by_writer);
  void add_setting(const sql_statement& x, std::string_view text);
  void answered_prepared(
    const sql_request& x, std::string_view payload, const sql_answer& answer,
    sql_connection_state& there);

  std::uint64_t id_;
  std::string database_;
  bool takes_many_;
  std::vector<setting> settings_;
  std::uint64_t last_setting_ = 0;
  std::uint64_t settings_hash_ = 0; // 0 without settings.
  std::map<std::uint32_t, sql_prepared> prepared_;
  std::set<std::uint32_t> unfinished_; // The server has parameters or rows of them.
  std::uint32_t last_prepared_ = 0;
  std::uint64_t insert_id_ = 0;
  sql_position position_;
  bool in_transaction_ = false;
  bool commits_itself_ = true;    // autocommit
  bool keeps_connection_ = false; // See `sql_statement`.
  bool keeps_session_ = false;    // See `sql_statement`.
  bool keeps_next_ = false;       // Since SET TRANSACTION, for the next statement.
  bool position_is_known_ = true; // `position_` has all that the client may know of.
};

} // namespace troupe::router
