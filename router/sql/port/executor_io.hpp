/// Executes the commands of one client on the servers, one after the other.
///
/// For each command it chooses the connection, sets up what the connection lacks, and
/// passes the answer on. The rules are in `router/sql/protocol/session.hpp`. Runs on the loop of the SQL
/// port.
#pragma once

#include "actors/base/time.hpp"
#include "router/sql/port/connection_io.hpp"
#include "router/sql/port/servers_io.hpp"
#include "router/sql/protocol/session.hpp"
#include "router/sql/protocol/upload.hpp"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::router {

/// The client of an executor.
class sql_executor_owner {
public:
  sql_executor_owner() = default;
  sql_executor_owner(const sql_executor_owner&) = delete;
  sql_executor_owner& operator=(const sql_executor_owner&) = delete;

  /// Sends a part of the answer. May end the executor.
  virtual void reply(std::string_view bytes) = 0;
  [[nodiscard]] virtual std::size_t unsent_bytes() const = 0;

  /// The answer is complete.
  virtual void executed() = 0;

  /// The server takes more of the command, or of a file.
  virtual void wants_upload() = 0;

  /// The client wants to end a statement of somebody.
  virtual void kill(std::string_view statement) = 0;

  /// The connection of the client must end, after this error. An idle client gets it as the
  /// answer to its next command. Null: at once, because it is in the middle of an answer.
  virtual void end(const sql_error* why) = 0;

protected:
  ~sql_executor_owner() = default;
};

class sql_executor final : public sql_connection_user,
                           public sql_seeker,
                           public std::enable_shared_from_this<sql_executor> {
public:
  /// @param uses_slaves whether slaves may answer the client's reads.
  sql_executor(
    sql_servers& servers, sql_executor_owner& client, sql_credentials credentials,
    bool uses_slaves, sql_session session);

  /// Logs in to a server. Calls `executed` or `end`.
  void open();

  /// Executes a command. `payload` is its beginning if `size` is larger; then the rest
  /// follows by `upload`.
  /// @pre the last one has been executed.
  void execute(std::string payload, std::size_t size);

  /// Whether the server expects more of the command or of a file.
  [[nodiscard]] bool expects_upload() const { return !upload_.ended(); }

  /// Returns how many of the bytes belong to the upload; none while the server is busy.
  [[nodiscard]] std::size_t upload(std::string_view bytes);

  /// The client has received output.
  void go_on();

  /// The client is gone.
  void leave();

  /// As `sql_session::reset`.
  void reset();

  [[nodiscard]] sql_session& session() { return session_; }
  [[nodiscard]] const sql_credentials& credentials() const { return wish_.credentials; }

  /// The connection that executes a command; null if none does.
  [[nodiscard]] const sql_connection* active() const { return active_.get(); }

  [[nodiscard]] bool has_left() const override { return client_ == nullptr; }

private:
  enum class side : std::uint8_t { none, reader, writer };

  [[nodiscard]] const sql_wish& wish() const override { return wish_; }
  void found(std::shared_ptr<sql_connection> x) override;
  void not_found(const sql_error& why) override;
  void answer_moved(sql_connection& from) override;
  void command_moved(sql_connection& from) override;
  void connection_lost(sql_connection& x, const sql_error& why) override;
  void connection_taken(sql_connection& x) override;

  void work();
  [[nodiscard]] bool needs_master();
  [[nodiscard]] bool has_lost_last() const;
  void seek(bool of_master);
  void take_step(const sql_step& x);
  void stepped(const sql_step& x, const sql_answer& answer, const std::string& bytes);
  void forward();
  void close_statement();
  [[nodiscard]] bool try_elsewhere(const sql_error& why);
  [[nodiscard]] bool master_is_gone(const sql_error& why);
  void recover(sql_recovery how, const std::string& why);
  void end(const sql_error& why);
  void refuse(const sql_error& why);
  void finish();
  void release(std::shared_ptr<sql_connection>& slot);
  [[nodiscard]] bool is_on_slave() const { return active_ && active_ == reader_; }

  sql_servers& servers_;
  sql_executor_owner* client_; // Null when it has left.
  bool uses_slaves_;
  sql_session session_;
  sql_wish wish_;
  std::shared_ptr<sql_connection> reader_;
  std::shared_ptr<sql_connection> writer_;
  std::shared_ptr<sql_connection> active_; // One of the two, while it has a command.
  side last_ = side::none;                 // Which one executed the last command.
  std::optional<sql_error> pending_;       // For the next command.

  // The present command:
  sql_request request_;
  std::string payload_;
  std::size_t size_ = 0;
  time_point since_;
  sql_upload upload_;
  bool opening_ = false;
  bool use_master_ = false;
  bool awaits_rest_ = false; // The client still sends the rest of a large command.
  bool sent_ = false;
  bool relayed_ = false; // A part of the answer has been sent to the client.
  std::optional<std::size_t> lost_at_; // The server that was lost while it executed it.
};

} // namespace troupe::router
