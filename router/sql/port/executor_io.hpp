/// Executes the commands of one SQL proxy client in one group (a master with its slaves), in order.
/// For each command, the executor chooses a connection, restores the session state on it, and
/// relays the answer. `router/sql/protocol/session.hpp` has the rules. Runs on the port's loop.
#pragma once

#include "actors/base/noncopyable.hpp"
#include "actors/base/time.hpp"
#include "router/sql/port/client_servers_io.hpp"
#include "router/sql/port/command_guard_io.hpp"
#include "router/sql/port/connection_io.hpp"
#include "router/sql/port/servers_io.hpp"
#include "router/sql/protocol/arguments.hpp"
#include "router/sql/protocol/process_list.hpp"
#include "router/sql/protocol/session.hpp"
#include "router/sql/protocol/stream_guard.hpp"
#include "router/sql/protocol/upload.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace troupe::sql {

/// The limit of unsent bytes to a client or server. Beyond it, the other side has to wait.
inline constexpr std::size_t unsent_max = std::size_t{256} << 10;

/// The callbacks through which an executor reaches its client.
class executor_owner : public noncopyable {
public:
  executor_owner() = default;

  /// Sends a part of the answer. May end the executor.
  virtual void reply(std::string_view bytes) = 0;
  [[nodiscard]] virtual std::size_t unsent_bytes() const = 0;

  virtual void executed() = 0; ///< Called when the answer is complete.

  /// The result of `open`. Null: the session is ready.
  virtual void opened(const sql_error* why) = 0;

  virtual void wants_upload() = 0; ///< The server can take more; call `upload`.

  [[nodiscard]] virtual std::uint32_t number() const = 0; ///< The client's connection id.

  /// Ends statements or connections on any node. `done` gets an error if it cannot.
  virtual void
  kill(const kill_request& x, std::function<void(const std::optional<sql_error>&)> done)
    = 0;

  /// Lists the clients of all nodes. `only_locking`: just those that may hold a named lock.
  virtual void list_clients(bool only_locking, std::function<void(process_list)> done)
    = 0;

  /// The connection of the client must end, after this error. An idle client gets it as the
  /// answer to its next command. Null: at once, because it is in the middle of an answer.
  virtual void end(const sql_error* why) = 0;

protected:
  ~executor_owner() = default;
};

/// How the last command has ended.
struct command_ending {
  std::uint16_t error = 0; ///< The error code, or 0.
  std::uint64_t insert_id = 0;
  bool may_have_written = false;
};

class executor final : public connection_user,
                       public connection_waiter,
                       public std::enable_shared_from_this<executor> {
public:
  /// @param uses_slaves whether slaves may answer the client's reads.
  executor(
    sql::servers& servers, executor_owner& client, sql::credentials credentials,
    bool uses_slaves, client_session session);

  /// Logs in to a server. Calls `opened` or `end`.
  /// @param omits_init_connect true after a reset or a change of user, which skip `init_connect`.
  void open(bool omits_init_connect);

  /// Serves COM_RESET_CONNECTION: forgets the session's state, and calls `open`.
  void reset();

  /// Executes a command of `size` bytes. If `payload` is shorter, the rest follows by `upload`.
  /// @pre the previous command has ended with `executor_owner::executed`.
  void execute(std::string_view payload, std::size_t size);

  /// Whether the server expects more of the command or of a file.
  [[nodiscard]] bool expects_upload() const { return !upload_.ended(); }

  /// Forwards upload bytes to the server. Returns how many it consumed: 0 while the server is busy.
  [[nodiscard]] std::size_t upload(std::string_view bytes);

  /// Resumes the answer after the client's output buffer has drained.
  void go_on();

  /// Ends the present statement with an error, if there is one.
  /// @param with_connection the client ends, too.
  void interrupt(bool with_connection);

  /// Releases the server connections, because the client is gone. A server goes on with a statement
  /// after that. If there is a `token`, the statement is killed, and the token lives until its end.
  void leave(std::shared_ptr<const void> token = {});

  /// Fills in the executor's columns of the client's row in the process list.
  void describe(client_row& row) const;

  /// Whether *chores* still run: queries that read back what the last command has changed.
  [[nodiscard]] bool has_chores() const { return pair_.has_chores(); }

  /// Calls `done` once when the chores have finished, but not after `leave`.
  /// @pre `has_chores()`, and no command is in progress.
  void after_chores(std::function<void()> done) { pair_.after_chores(std::move(done)); }

  /// Removes and returns the error of a lost transaction, which the next command would have got.
  [[nodiscard]] std::optional<sql_error> take_pending() {
    return std::exchange(pending_, std::nullopt);
  }

  [[nodiscard]] const command_ending& ending() const { return ending_; }
  [[nodiscard]] std::size_t held_bytes() const {
    return payload_.capacity() + session_.held_bytes();
  }
  [[nodiscard]] client_session& session() { return session_; }
  [[nodiscard]] const sql::credentials& credentials() const { return needs_.credentials; }
  [[nodiscard]] bool has_left() const override { return client_ == nullptr; }

  // For `connection_pair` and `server_chooser`:
  void work(); ///< Takes the next step towards executing the command.
  void answer_moved(server_connection& from) override; ///< Relays new answer bytes.
  /// Discards a slave's answer, and retries. Closes the slave's connection unless `keeps_reader`.
  void drop_answer(bool keeps_reader);
  void refuse(const sql_error& why); ///< Answers the command with an error.
  void end(const sql_error& why);    ///< Disconnects the client.
  [[nodiscard]] bool has_sent() const { return progress_.sent; }
  [[nodiscard]] std::uint64_t command_number() const { return commands_; }
  /// Whether the command with this `command_number` is still running. For late callbacks.
  [[nodiscard]] bool still_executes(std::uint64_t number) const {
    return commands_ == number && is_busy_ && !has_left();
  }

private:
  /// How far the current command has come.
  struct progress {
    bool is_interrupted = false;
    bool has_stepped = false; ///< A connection has been set up for it.
    bool awaits_rest = false; ///< The client still sends the rest of a large command.
    bool sent = false;
    bool relayed = false; ///< A part of the answer has been sent to the client.
    bool is_small = true; ///< The answer has come in one part.
    std::optional<std::size_t> lost_at{}; ///< This server was lost during the execution.
  };

  [[nodiscard]] const connection_needs& needs() const override { return needs_; }
  void found(std::shared_ptr<server_connection> x) override;
  void not_found(const sql_error& why) override;
  void command_moved(server_connection& from) override;
  void connection_lost(server_connection& x, const sql_error& why) override;
  void connection_taken(server_connection& x) override { pair_.connection_taken(x); }
  [[nodiscard]] bool must_save(const server_connection& x) const override {
    return pair_.must_save(x);
  }
  void save(server_connection& x, const std::function<void(bool)>& done) override {
    pair_.save(x, done);
  }

  void begin();
  [[nodiscard]] bool kills_client();
  void kill(const kill_request& x);
  [[nodiscard]] bool answers_without_server();
  [[nodiscard]] bool is_unfit() const;
  void seek(bool of_master);
  void take_step(const setup_step& x);
  void step_failed(const setup_step& x, const sql_error& why);
  void forward();
  [[nodiscard]] bool admits_upload(std::string& bytes);
  void close_statement();
  [[nodiscard]] bool try_elsewhere(const answer_end& x);
  void master_is_gone();
  void recover(recovery how, const std::string& why);
  void finish();
  void conclude();

  [[nodiscard]] server_connection& active() const { return *pair_.active->connection; }

  sql::servers& servers_;
  executor_owner* client_; // Null when it has left.
  client_session session_;
  connection_needs needs_;
  connection_pair pair_{*this, servers_, session_};
  std::optional<sql_error> pending_; // The next command gets this error.
  std::uint64_t commands_ = 0;
  command_ending ending_;

  // The present command:
  request request_;
  std::string payload_;
  std::size_t size_ = 0;
  time_point since_;
  sql::upload upload_;
  command_guard guard_{*this, servers_};
  std::unique_ptr<stream_guard> stream_guard_; // While a long text is uploaded.
  server_chooser chooser_;
  progress progress_;
  bool is_busy_ = false;
  bool opening_ = false;
  bool is_resetting_ = false;
  bool omits_init_connect_ = false;
};

} // namespace troupe::sql
