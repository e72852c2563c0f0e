/// The SQL proxy's periodic health check of one database server, with troupe's own account. Its
/// connection also claims this node's sessions, and ends those of nodes that are gone.
#pragma once

#include "actors/base/time.hpp"
#include "actors/net/asio_name_lookup.hpp"
#include "router/sql/port/connection_io.hpp"
#include "router/sql/port/session_claims.hpp"
#include "router/sql/protocol/group.hpp"
#include "router/sql/protocol/result.hpp"

#include <cstddef>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>

namespace troupe::sql {

class servers;

class checker final : public connection_user {
public:
  using rows_callback = std::function<void(const std::optional<std::vector<sql_row>>&)>;
  using answer_callback = std::function<void(std::string_view)>;

  /// Checks the server with index `server` in the group `all`, and reports to `all`, which must
  /// outlive the checker. The check reads the server's version, role and replication state.
  checker(boost::asio::io_context& context, servers& all, std::size_t server);

  /// Starts a check that is due, or fails one that takes too long. Call it regularly.
  void sweep(time_point now);

  /// Checks as soon as possible.
  void hurry() { next_ = {}; }

  /// Runs `query` on the checker's connection. `done` gets nullopt if the server does not answer.
  void ask(std::string_view query, rows_callback done);

  /// Like `ask`, but `done` gets the raw answer, which is empty if the server does not answer. Both
  /// fail at once while the checker is not logged in, or 10,000 queries wait.
  void send(std::string_view query, answer_callback done);

  /// Report that a connection for clients has logged in at the server, and that it is closed.
  void session_opened(server_thread x);
  void session_closed(server_thread x) { claims_.closed(x); }

  void close(); ///< Disconnects, and fails the waiting queries.

  /// The server's address when it was looked up last.
  [[nodiscard]] const boost::asio::ip::tcp::endpoint& where() const { return where_; }

  /// Whether this is a MySQL server on which troupe cannot see the variables and locks of sessions.
  [[nodiscard]] bool hides_sessions() const { return hides_sessions_; }

  /// Returns true once after the checker has found that sql.user lacks the privilege PROCESS.
  [[nodiscard]] bool take_lack_of_process();

  /// The error with which the server has answered the last query, if any.
  [[nodiscard]] const std::string& last_error() const { return last_error_; }

private:
  void look_up();
  void connect();
  void check();
  void take_info(const std::vector<sql_row>& rows);
  void ask_mysql();
  void take_definitions(const std::string& x);
  void refuse(std::string why);
  void take_replication(const std::optional<std::vector<sql_row>>& rows);
  [[nodiscard]] bool admits_node(const sql_row& info);
  void test_process_right();
  void update_claims();
  void search_orphans(time_point now);
  void end_search(const std::vector<orphan>& found);
  void run_next();
  void fail(const std::string& why, bool is_lost);
  void connection_lost(server_connection& x, const sql_error& why) override;

  servers& all_;
  std::size_t server_;
  actors::name_query name_;
  boost::asio::ip::tcp::endpoint where_;
  std::shared_ptr<server_connection> connection_; // Null until the login has succeeded.
  std::shared_ptr<server_connection> connecting_;
  time_point next_;
  time_point deadline_ = time_point::max();
  server_info info_;
  std::string definitions_; // Changes when the server defines a view or a routine.
  std::string last_error_;  // The server's error for the last query.
  std::deque<std::pair<std::string, answer_callback>> waiting_; // Payloads and callbacks.
  time_point hidden_due_;
  session_claims claims_;
  orphan_search orphans_;
  time_point search_due_;
  bool is_claiming_ = false;
  bool lacks_process_ = false;
  bool has_told_lack_ = false;
  bool hides_sessions_ = false;
  bool busy_ = false; // The connection executes something.
  bool checking_ = false;
  bool closed_ = false;
};

} // namespace troupe::sql
