/// Read/write splitting for one client of the SQL proxy in one group (a master with its slaves).
/// Both classes are members of the `executor`, which runs the commands. Callbacks keep it alive.
#pragma once

#include "router/sql/port/connection_io.hpp"
#include "router/sql/port/servers_io.hpp"
#include "router/sql/protocol/session.hpp"

#include <cstdint>
#include <functional>
#include <memory>
#include <utility>

namespace troupe::sql {

class executor;

/// A client's two connections, to the master and to a slave. Between commands, this class runs
/// their *chores* (queries that read back session state), and lends the connections to the pool.
class connection_pair {
public:
  /// Holds one of the two connections, or null. Unrelated to the slots of sharding.
  struct slot {
    sql::side side;
    std::shared_ptr<server_connection> connection{};
    bool has_chore = false;            ///< A chore is running.
    std::function<void(bool)> saved{}; ///< Waits for the end of `save`.
  };

  connection_pair(executor& owner, servers& group, client_session& session)
      : owner_{owner}, servers_{group}, session_{session} {}

  /// Before the pool gives `x` to another client, it asks `must_save`, and if so calls `save` to
  /// read back the session state. `done(true)` permits the hand-over; `connection_taken` reports
  /// it.
  [[nodiscard]] bool must_save(const server_connection& x) const;
  void save(server_connection& x, const std::function<void(bool)>& done);
  void connection_taken(server_connection& x);

  void do_chores(slot& x);  ///< Runs all due chores, then calls `end_chores`.
  void end_chores(slot& x); ///< Resumes whatever has waited for the chores.
  [[nodiscard]] bool has_chores() const { return reader.has_chore || writer.has_chore; }
  void after_chores(std::function<void()> done) { after_chores_ = std::move(done); }

  /// Whether the session needs this very connection.
  [[nodiscard]] bool keeps(const slot& x) const;
  void rest(slot& x);    ///< Lets other clients take the connection, unless `keeps(x)`.
  void release(slot& x); ///< Returns the connection to the pool.
  void discard(slot& x); ///< Closes the connection.
  void release_all();    ///< Releases both, but closes one that is in use or kept.
  [[nodiscard]] slot& slot_of(const server_connection& x) {
    return &x == writer.connection.get() ? writer : reader;
  }

  slot reader{side::reader};   ///< The connection to a slave.
  slot writer{side::writer};   ///< The connection to the master.
  slot* active = nullptr;      ///< Its connection executes the current command.
  bool defers_command = false; ///< The command goes on when the chores are done.

private:
  executor& owner_;
  servers& servers_;
  client_session& session_;
  std::function<void()> after_chores_;
};

/// Chooses the master or a slave for each command, and ensures that the slave has the writes which
/// a read must see. A read may start on a *guess* of the master's position, which is checked later.
class server_chooser {
public:
  using slot = connection_pair::slot;

  server_chooser(
    executor& owner, servers& group, connection_pair& pair, request& current,
    connection_needs& wanted, bool uses_slaves);

  /// Resets the choice. Call it before each command, then `choose`.
  void next_command() {
    use_master = knows_writes_ = false;
    guess_ = guess::right;
  }
  /// Chooses between master and slave, and leaves connections to servers whose role has
  /// changed. Null: `executor::work` is called again later, or the command is refused.
  [[nodiscard]] slot* choose();
  /// Starts to wait for the slave, or to look up a table. Returns false if the read needs neither.
  [[nodiscard]] bool prepares_slave();
  /// Returns true if the slave's answer must be held back, because the guess is unchecked or wrong.
  /// After a wrong guess, the read is repeated.
  [[nodiscard]] bool waits_for_check();
  /// Whether the slave's read was given up because of a wrong guess. Forgets that guess.
  [[nodiscard]] bool take_wrong_guess();
  [[nodiscard]] destination place() const { return place_; } ///< Where it may run.

  bool use_master = false; ///< No slave can execute the current command.

private:
  /// Whether the master has confirmed the position that the slave's read was thought to need.
  enum class guess : std::uint8_t { right, unchecked, wrong };

  [[nodiscard]] slot* choose_reader();
  [[nodiscard]] bool knows_needed_writes(bool may_guess);
  [[nodiscard]] bool guesses_needed_writes();
  void check_guess(const position* newest);
  void take_newest(const position* newest);
  [[nodiscard]] server_connection& active() const { return *pair_.active->connection; }

  executor& owner_;
  servers& servers_;
  client_session& session_;
  connection_pair& pair_;
  request& request_;
  connection_needs& needs_;
  bool uses_slaves_;
  destination place_ = destination::writer;
  guess guess_ = guess::right;
  bool knows_writes_ = false; // `needs_.own` has all that the read must see.
};

} // namespace troupe::sql
