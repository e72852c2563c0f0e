/// A pooled connection from the SQL proxy to a database server, logged in with a client's account.
/// Call `connect`, then run one command at a time with `ask` or `begin`. Runs on the proxy's loop.
#pragma once

#include "actors/base/noncopyable.hpp"
#include "actors/base/time.hpp"
#include "actors/net/socket_stream_io.hpp"
#include "router/sql/port/server_tls_io.hpp"
#include "router/sql/protocol/account.hpp"
#include "router/sql/protocol/answer.hpp"
#include "router/sql/protocol/packet.hpp"
#include "router/sql/protocol/server_login.hpp"
#include "router/sql/protocol/session.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>

namespace troupe::sql {

class server_connection;

/// The code of errors that mean: no connection to the server. MySQL clients know it.
inline constexpr auto sql_unreachable = std::uint16_t{2003};

/// Receives the events of a `server_connection`, after `server_connection::use`.
class connection_user : public noncopyable {
public:
  connection_user() = default;

  /// Called when more of the answer has arrived in `output()`.
  virtual void answer_moved(server_connection& /*from*/) {}

  /// Called when the send buffer has room for more of the command.
  virtual void command_moved(server_connection& /*from*/) {}

  /// The connection is closed, and not by its user.
  virtual void connection_lost(server_connection& x, const sql_error& why) = 0;

  /// Whether `save` has to be called before another client gets this idle connection.
  [[nodiscard]] virtual bool must_save(const server_connection& /*x*/) const {
    return false;
  }

  /// Reads back the session state. `done` gets whether another client may then have the connection.
  virtual void save(server_connection& /*x*/, const std::function<void(bool)>& done) {
    done(true);
  }

  /// Another client has got the connection while it was idle.
  virtual void connection_taken(server_connection& /*x*/) {}

protected:
  ~connection_user() = default;
};

class server_connection final : public actors::socket_stream_owner,
                                public std::enable_shared_from_this<server_connection> {
public:
  /// Called when the connection is closed, for whatever reason.
  using closed_callback = std::function<void(server_connection&)>;

  /// Gets the error of the login, or nullopt when the connection is ready.
  using connect_callback = std::function<void(const std::optional<sql_error>&)>;

  /// `bytes`: the whole answer.
  using answer_callback
    = std::function<void(const sql_answer& answer, const std::string& bytes)>;

  /// `server` is the server's index in its group. `number` is an id for the connection.
  server_connection(
    boost::asio::io_context& context, actors::socket_poller& poller, std::size_t server,
    std::uint64_t number, closed_callback closed);

  /// Uses TLS if the server offers it. Call it before `connect`.
  /// @param is_required whether the login fails if the server offers no TLS.
  void secure(std::shared_ptr<const server_tls> tls, std::string host, bool is_required);

  /// Connects and logs in. Call `check` regularly, because only that enforces `deadline`.
  void connect(
    const boost::asio::ip::tcp::endpoint& where, sql::credentials credentials,
    time_point deadline, connect_callback done);

  /// `user` receives the events from now on. Null: nobody does.
  void use(connection_user* user) { user_ = user; }
  [[nodiscard]] connection_user* user() const { return user_; }

  /// Executes a command of troupe's own. `done` is not called if the connection is lost.
  /// @pre no command is in progress.
  void ask(std::string_view payload, answer_kind kind, answer_callback done);

  /// Starts to relay a client's command. Then pass its bytes to `send`, and drain `output`.
  /// `last_number`: the command's last packet number. `statement`: the client's id for a new
  /// prepared statement. `reports`: its session tracking. @pre no command is in progress.
  void begin(
    answer_kind kind, std::uint8_t last_number, std::uint32_t statement,
    sql::reports reports = {});

  /// Returns false if the connection is broken.
  [[nodiscard]] bool send(std::string_view bytes) { return stream_.send(bytes, {}); }
  [[nodiscard]] std::size_t unsent_bytes() const { return stream_.unsent_bytes(); }

  /// The part of the answer that has not been taken yet. The user empties it.
  [[nodiscard]] std::string& output() { return output_; }
  [[nodiscard]] const sql_answer& answer() const { return answer_; }
  void file_sent() { answer_.file_sent(); } ///< Ends a LOAD DATA LOCAL upload.

  /// Takes the connection from its user, and closes it when the present answer has ended. `token`
  /// lives until then.
  void close_after_answer(std::shared_ptr<const void> token);

  /// Stops reading the answer until `go_on`.
  void pause() { paused_ = true; }
  void go_on();

  void close(); ///< Calls `closed`, but neither the user nor any pending `done`.

  /// Sets a deadline at which `check` fails the connection with the reason `why`.
  void end_by(time_point deadline, std::string why);

  /// Closes the connection if its deadline has passed.
  void check(time_point now);

  /// Closes the connection, and reports it as lost.
  void fail(const std::string& why);

  [[nodiscard]] std::size_t server() const { return server_; }
  [[nodiscard]] std::uint64_t number() const { return number_; }
  [[nodiscard]] const sql::credentials& credentials() const { return credentials_; }

  /// Returns the server's handshake, with its version and its id of this connection.
  [[nodiscard]] const sql::greeting& greeting() const { return greeting_; }

  /// Known once the server has sent its greeting, even if the login fails.
  [[nodiscard]] sql_dialect dialect() const { return greeting_.dialect; }

  /// The node's address on this connection.
  [[nodiscard]] std::string own_address() const { return own_address_.to_string(); }

  connection_state state;  ///< The session state that is set up on this connection.
  time_point idle_since;   ///< Set when the connection returns to the pool.
  time_point rights_since; ///< When the server last checked the client's privileges.

private:
  enum class phase : std::uint8_t {
    connecting,
    greeting,
    handshake,
    login,
    ready,
    closed
  };

  void readable() override;
  void output_moved() override;
  void broken() override { fail("the connection is broken"); }
  void connected(bool success);
  void take_login_packets(std::string_view bytes);
  void take_greeting(std::string_view payload, std::uint8_t number);
  void send_login(const std::string& header);
  void take_login_reply(std::string_view payload, std::uint8_t number);
  void finish_connect(const std::optional<sql_error>& why);
  void deliver();

  std::size_t server_;
  std::uint64_t number_;
  closed_callback closed_;
  boost::asio::ip::tcp::socket socket_; // Moves into `stream_` when connected.
  actors::socket_stream stream_;
  phase phase_ = phase::connecting;
  time_point deadline_ = time_point::max();
  std::string deadline_reason_;
  connect_callback connect_done_;
  sql::credentials credentials_;
  sql::greeting greeting_;
  std::shared_ptr<const server_tls> tls_; // Null: none is wanted.
  std::string host_;
  bool requires_tls_ = false;
  SSL* handshake_ = nullptr;          // Belongs to `stream_`.
  std::optional<server_login> login_; // After the greeting.
  std::uint8_t login_number_ = 0;
  boost::asio::ip::address own_address_;
  std::string login_input_;
  connection_user* user_ = nullptr;
  sql_answer answer_;
  answer_callback answer_done_;
  std::string output_;
  bool paused_ = false;
};

} // namespace troupe::sql
