/// Sends the health checks and commands of a SQL supervisor (the failover manager of a replication
/// group) to its servers. Only the connection with the server's lock `control_lock` *controls* it.
/// To get the lock, a new connection kills that of the former supervisor and waits until its last
/// statement has ended. Runs on the node's event loop.
#pragma once

#include "actors/base/noncopyable.hpp"
#include "actors/base/time.hpp"
#include "actors/engine/node_clock.hpp"
#include "actors/net/socket_poller_io.hpp"
#include "router/sql/port/connection_io.hpp"
#include "router/sql/port/server_tls_io.hpp"
#include "router/sql/protocol/account.hpp"
#include "router/sql/supervisor/accounts.hpp"
#include "router/sql/supervisor/server_command.hpp"
#include "router/sql/supervisor/statements.hpp"

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <variant>

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/steady_timer.hpp>

namespace troupe::sql {

/// This supervisor has connected to the server and holds its lock.
struct controlled {};

/// The connection or the lock could not be obtained, or was lost.
struct uncontrolled {
  bool is_refused = false; ///< Nothing listens there.
  std::string why;
};

/// A command other than `check` has ended.
struct command_done {
  error failure;
};

/// A heartbeat has ended.
struct beat_done {
  error failure;
};

/// A report about one server. `member_info` is the result of a `check` command.
struct server_event {
  member_id server = 0;
  std::variant<
    controlled, uncontrolled, command_done, member_info, beat_done, server_audit>
    what;
};

struct control_environment {
  boost::asio::io_context* context = nullptr;
  const actors::node_clock* clock = nullptr;
  std::string user;
  std::string password;
  duration silent_max{};                   ///< For answers to checks, and for connecting.
  duration drain_max{};                    ///< Limits a command's waits for SQL locks.
  std::function<void(server_event)> tell;  ///< Gets events, even within `send`.
  std::shared_ptr<const server_tls> tls{}; ///< Null: no TLS.
};

class control : public noncopyable {
public:
  explicit control(control_environment environment);
  ~control();

  /// Connects to the members of `group` and no others, and reconnects as needed. Call it first.
  void attach(const record& group);

  /// Closes all connections.
  void release();

  /// Runs a command on the server `x.to`. @pre it is controlled, and has no other command.
  void send(const server_command& x, const record& group);

  /// Commits a heartbeat write through a second connection, and reports `beat_done`.
  /// @pre the server is under control, and has no other heartbeat.
  void beat(member_id id);

private:
  class side_query;
  class link;

  void sweep();
  [[nodiscard]] std::shared_ptr<server_connection>
  make_connection(const std::string& host);
  [[nodiscard]] sql::credentials credentials() const;
  [[nodiscard]] time_point now() const { return environment_.clock->now(); }

  control_environment environment_;
  sql_dialect dialect_ = sql_dialect::mariadb;
  queries queries_;
  actors::socket_poller poller_;
  boost::asio::steady_timer timer_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(); // Handlers watch it expire.
  std::map<member_id, std::shared_ptr<link>> links_;
  std::uint64_t last_number_ = 0;
};

} // namespace troupe::sql
