/// One group (a master with its slaves) behind the SQL proxy ("port"): health checks, roles,
/// metrics and connection pools. Servers have indexes; a `position` is a GTID set. Runs on the
/// port's loop.
#pragma once

#include "actors/base/address.hpp"
#include "actors/base/log.hpp"
#include "actors/base/metrics.hpp"
#include "actors/base/noncopyable.hpp"
#include "actors/base/time.hpp"
#include "actors/engine/node_clock.hpp"
#include "actors/net/socket_poller_io.hpp"
#include "router/sql/port/connection_io.hpp"
#include "router/sql/port/master_query_io.hpp"
#include "router/sql/port/password_checks_io.hpp"
#include "router/sql/protocol/account.hpp"
#include "router/sql/protocol/config.hpp"
#include "router/sql/protocol/group.hpp"
#include "router/sql/protocol/known_tables.hpp"
#include "router/sql/protocol/pool.hpp"
#include "router/sql/protocol/queries.hpp"
#include "router/sql/protocol/result.hpp"
#include "router/sql/protocol/roles.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <unordered_set>
#include <vector>

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>

namespace troupe::sql {

struct server_metrics {
  server_metrics(metrics_registry& registry, const actors::address& server);

  std::string name; ///< The server's address.
  histogram& read_seconds;
  histogram& write_seconds;
  counter& failures; ///< Statements during which the connection was lost.
  gauge& lag_seconds;
  gauge& serves; ///< 1 for the master and for slaves that answer reads, otherwise 0.
};

/// Counts the statements that the port itself has answered with an error.
[[nodiscard]] counter& make_refusals(metrics_registry& registry);

class checker;
struct orphan;

/// The requirements for the connection that a client waits for.
struct connection_needs {
  sql::credentials credentials{};
  bool of_master = false;    ///< False: a slave is preferred.
  position own{};            ///< Transactions that the slave should have.
  bool has_database = false; ///< The client has a current database.
  time_point deadline{};
};

/// What the global settings of the master mean for a new session.
struct defaults {
  std::uint16_t status = status_autocommit;
  sql::tracking tracking{};      ///< The `session_track_*` variables.
  bool has_init_connect = false; ///< A reset would undo it, and not repeat it.
};

/// A client that waits for a connection. `servers::seek` answers with `found` or `not_found`.
class connection_waiter : public noncopyable {
public:
  connection_waiter() = default;

  /// Whether the client no longer needs a connection.
  [[nodiscard]] virtual bool has_left() const = 0;
  [[nodiscard]] virtual const connection_needs& needs() const = 0;
  virtual void found(std::shared_ptr<server_connection> x) = 0;
  virtual void not_found(const sql_error& why) = 0;

protected:
  ~connection_waiter() = default;
};

class servers {
public:
  using rows_callback = std::function<void(const std::optional<std::vector<sql_row>>&)>;

  /// @pre everything that is passed outlives it.
  servers(
    boost::asio::io_context& context, const actors::node_clock& clock,
    metrics_registry& metrics, const sql::config& config, std::string_view password,
    std::shared_ptr<const server_tls> tls, logger log);
  ~servers();

  /// Adopts the roles (master, slaves) that the group's failover supervisor has published.
  void follow(const published_roles& x);

  /// Gives `who` a connection, perhaps before this returns.
  void seek(std::shared_ptr<connection_waiter> who);

  /// Marks an idle connection as used by its client again.
  void busy(server_connection& x) { pools_[x.server()].busy(x.number()); }

  [[nodiscard]] bool is_busy(const server_connection& x) const {
    return pools_[x.server()].is_busy(x.number());
  }

  /// Marks a connection as idle, so other clients may take it; last of all if `is_precious`.
  void idle(server_connection& x, bool is_precious = false);

  /// Clears at once the session state that a disconnected client has left on an idle connection.
  void clean(const std::shared_ptr<server_connection>& x);

  /// Finds a position that has each write that the master has acknowledged until now.
  void ask_newest(master_query<position>::callback done) { newest_.ask(std::move(done)); }

  /// Returns the master's last position if it is unlikely to have changed, or null.
  [[nodiscard]] const position* steady_position() const {
    return position_.steady(now());
  }

  /// Brings `defaults` up to date, if there is a master.
  void ask_defaults(master_query<sql::defaults>::callback done) {
    new_defaults_.ask(std::move(done));
  }
  [[nodiscard]] const sql::defaults& defaults() const { return defaults_; }

  /// Whether a client would have to wait for a connection to the master.
  [[nodiscard]] bool is_master_busy() const;

  /// Whether accounts are checked against the addresses of the clients.
  [[nodiscard]] bool checks_hosts() const;

  /// The numbers that a server has given to this node's connections for clients.
  [[nodiscard]] std::vector<std::uint32_t> threads_at(std::string_view server) const;

  /// Routes this user's read-only transactions to the master from now on.
  void keep_transactions(const std::string& user) { keep_transactions_.insert(user); }
  [[nodiscard]] bool keeps_transactions(const std::string& user) const {
    return keep_transactions_.contains(user);
  }

  /// Sends `KILL` for `target` with `log_in_once`. No client waits for it, so a failure is logged.
  /// It is KILL CONNECTION if `with_connection`, and otherwise KILL QUERY.
  void kill(
    const server_connection& target, const sql::credentials& credentials,
    bool with_connection, const std::function<bool()>& is_needed = {});

  /// Kills the statement of a client that has left, and keeps `token` until the server has ended it.
  void abandon(server_connection& x, std::shared_ptr<const void> token);

  /// Executes one statement on a connection of its own, whatever the limits say. Without rows,
  /// `done` gets the reason; its code is `sql_unreachable` if the server has not answered.
  /// @param is_needed is asked after the login. Empty: yes.
  void log_in_once(
    std::size_t server, const sql::credentials& credentials, const std::string& query,
    std::function<void(const std::optional<std::vector<sql_row>>&, const sql_error&)>
      done,
    std::function<bool()> is_needed = {});

  /// Asks one server with troupe's own account.
  void ask_at(std::size_t server, std::string_view query, const rows_callback& done);

  /// What `sql status` says about a server besides its state.
  [[nodiscard]] std::vector<std::string> warnings_of(std::size_t server) const;

  /// Asks any server with troupe's own account. No rows: no server has answered.
  void ask(const std::string& query, const rows_callback& done);

  /// Adds the table to `known_tables`, as troupe's own account sees it, and then calls `done`.
  /// Returns false instead if no server is up, or another look-up is under way.
  [[nodiscard]] bool look_up(const table_name& table, std::function<void()> done);

  void at_next_sweep(std::function<void()> what) { at_sweep_.push_back(std::move(what)); }

  /// Within a callback of `ask`: the error of the server. Empty if none has answered.
  [[nodiscard]] std::string last_error() const;

  /// Like `ask`, for a query about accounts. `account_failure` keeps the server's error for it.
  void ask_for_account(const std::string& query, const rows_callback& done);
  [[nodiscard]] const std::string& account_failure() const { return account_failure_; }

  /// Reports that the master has refused a write as read-only, and checks that server again soon.
  void master_refuses(std::size_t server);

  /// Chooses a slave for a read that must see `own`. `present`: the client's current one, or null.
  [[nodiscard]] std::optional<std::size_t>
  reader_for(const position& own, const server_connection* present);

  /// Begins checks, and ends what takes too long. Call it regularly.
  void sweep();
  void close();

  [[nodiscard]] actors::socket_poller& poller() { return poller_; }
  [[nodiscard]] replica_group& group() { return group_; }
  [[nodiscard]] bool is_mysql() const { return group_.dialect() == sql_dialect::mysql; }
  [[nodiscard]] password_checks& passwords() { return passwords_; }
  [[nodiscard]] sql::known_tables& known_tables() { return known_tables_; }
  [[nodiscard]] const sql::config& config() const { return config_; }
  [[nodiscard]] time_point now() const { return clock_.now(); }
  [[nodiscard]] std::size_t size() const { return addresses_.size(); }
  [[nodiscard]] const actors::address& address_of(std::size_t server) const {
    return addresses_[server];
  }
  [[nodiscard]] const sql::pool& pool(std::size_t server) const { return pools_[server]; }
  [[nodiscard]] server_metrics& metrics_of(std::size_t server) {
    return metrics_[server];
  }
  [[nodiscard]] counter& refusals() { return refusals_; }

  // For `checker`:
  [[nodiscard]] const sql::credentials& own_credentials() const { return own_; }
  [[nodiscard]] std::shared_ptr<server_connection>
  make_connection(std::size_t server, server_connection::closed_callback closed);
  /// Enables TLS on `x` if `sql.server_tls` asks for it with these credentials.
  void secure(server_connection& x, const sql::credentials& credentials) const;
  void checked(std::size_t server, server_info info); ///< Reports a successful check.

  /// Logs the outcome of a KILL for the session of a node that is gone. `why`: the server's error.
  void orphan_killed(
    std::size_t server, const orphan& x, bool has_succeeded, const std::string& why);

  /// Reports a failed health check. `is_lost`: the server's connections are unusable.
  void failed(std::size_t server, const std::string& why, bool is_lost);

private:
  [[nodiscard]] std::size_t number_of(const actors::address& x);
  [[nodiscard]] bool serve(const std::shared_ptr<connection_waiter>& who);
  void hand_over(
    const std::shared_ptr<server_connection>& x, bool replaces,
    const std::shared_ptr<connection_waiter>& who);
  template <class Done>
  void ask_master(std::string_view query, Done done);
  void send_newest(master_query<position>::callback done);
  void send_defaults(master_query<sql::defaults>::callback done);
  void connect(std::size_t server, const std::shared_ptr<connection_waiter>& who);
  void connect_failed(
    std::size_t server, const std::shared_ptr<connection_waiter>& who,
    const sql_error& why);
  void enqueue(std::shared_ptr<connection_waiter> who);
  [[nodiscard]] bool has_room(bool for_master) const;
  void serve_waiting(bool for_master, bool all);
  void serve_waiting_soon();
  [[nodiscard]] std::optional<std::size_t> server_for(const connection_needs& x);
  [[nodiscard]] sql_error explain(const connection_needs& x);
  void roles_changed(const roles& before, const std::vector<server_health>& states);
  [[nodiscard]] std::vector<server_health> states() const;
  void dismiss_clients(std::size_t former_master);

  boost::asio::io_context& context_;
  const actors::node_clock& clock_;
  metrics_registry& registry_;
  counter& refusals_ = make_refusals(registry_);
  const sql::config& config_;
  logger log_;
  actors::socket_poller poller_;
  sql::credentials own_;
  replica_group group_;
  std::shared_ptr<const server_tls> tls_;
  bool group_checks_hosts_ = false;
  bool looks_up_ = false;
  std::vector<std::function<void()>> at_sweep_;
  std::string account_failure_;
  sql::known_tables known_tables_;
  std::unordered_set<std::string> keep_transactions_; // Users who have logged in.
  password_checks passwords_{*this};
  sql::defaults defaults_;
  master_position position_;
  master_query<position> newest_;
  master_query<sql::defaults> new_defaults_;
  // These three have an element for each server.
  std::vector<actors::address> addresses_;
  std::vector<sql::pool> pools_;
  std::vector<server_metrics> metrics_;
  std::unordered_map<std::uint64_t, std::shared_ptr<server_connection>> connections_;
  std::uint64_t last_number_ = 0;
  std::vector<std::size_t> used_; // A buffer for `reader_for`.
  std::deque<std::shared_ptr<connection_waiter>> wait_for_master_;
  std::deque<std::shared_ptr<connection_waiter>> wait_for_slave_;
  std::vector<std::shared_ptr<connection_waiter>> later_; // Wait until the next `sweep`.
  bool will_serve_ = false;
  time_point next_kill_warning_{};
  std::optional<std::size_t> last_master_;
  std::vector<std::unique_ptr<checker>> checkers_;
  bool closed_ = false;
};

} // namespace troupe::sql
