/// The TCP server behind every client port (Redis, HTTP, SQL, ...): it listens, spreads connections
/// over event loops, runs a periodic timer, and shuts down in two phases.
///
/// A protocol adds what to do with a connection, as a `port_protocol` for each loop. The
/// server is not involved in reading or writing.
///
/// The first phase of a shutdown is `drain`: connections finish their work until a deadline.
/// The second is the destructor, after which no handler of the port is under way. A node whose
/// address moves to another node calls `expect_leave` and `vacate` before both.
#pragma once

#include "actors/base/address.hpp"
#include "actors/base/log.hpp"
#include "actors/base/noncopyable.hpp"
#include "actors/base/time.hpp"

#include <atomic>
#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <boost/asio/ip/tcp.hpp>

namespace troupe::actors {

class event_loop;
class port_account;
class port_roster;
struct port_terms;

using socket_test = std::function<bool(int descriptor)>;

/// The interface that a protocol implements to serve a port's connections on one event loop.
///
/// The server calls every function on that loop, in this order: `start`; `serve` for each
/// connection; perhaps `expect_leave`; in a shutdown `leave` and perhaps `close_connections`;
/// `close`. `serve` may follow `leave`. A server that has not started calls only `close`. Nothing
/// is called after `close`.
class port_protocol : public noncopyable {
public:
  port_protocol() = default;
  virtual ~port_protocol() = default;

  virtual void start() {}

  /// Takes over a connection, whose socket belongs to this loop. `listener` is the index of the
  /// address that accepted it, in the order of the calls of `port_server::listen`.
  virtual void serve(boost::asio::ip::tcp::socket socket, std::size_t listener) = 0;

  /// Takes a connection for which the node has no descriptors left, tells the client so, and
  /// closes it at once. Called on the accepting loop only, and only after `port_server::limit`.
  // NOLINTNEXTLINE(performance-unnecessary-value-param): the socket ends here.
  virtual void refuse(boost::asio::ip::tcp::socket /*socket*/) {}

  /// Returns true to pause accepting: new connections then wait in the listen backlog until
  /// `report_room`. Called after each `serve`, on the accepting loop only; with
  /// `port_server::accept_on_each_loop`, before each `serve`, on all loops.
  [[nodiscard]] virtual bool full() { return false; }

  /// The time between two calls of `sweep`. Zero: it is never called.
  [[nodiscard]] virtual duration sweep_interval() const { return {}; }

  /// Checks deadlines. Called after `start`, and then periodically until `close`.
  virtual void sweep() {}

  [[nodiscard]] virtual bool has_connections() const = 0;

  /// Announces a shutdown. The work in progress is *early* from now on, and clients are served
  /// as before.
  virtual void expect_leave() {}
  [[nodiscard]] virtual bool has_early_work() const { return false; }

  /// Begins a graceful shutdown: closes each connection when its present work is done.
  virtual void leave() = 0;

  /// Called many times a second after `leave`, for connections that are closed after a pause.
  /// `is_vacating`: new clients wait until all connections have ended.
  virtual void keep_leaving(bool /*is_vacating*/) {}

  /// Closes all connections at once, because the deadline of a drain has passed. A protocol
  /// whose connections can still finish their work may leave them to `close`.
  virtual void close_connections() = 0;

  /// Closes the connections whose socket `is_cut`, also those that could finish, because their
  /// address moves. A protocol whose port is in a roster must override it.
  virtual void cut_connections(const socket_test& /*is_cut*/) {}

  /// Closes all connections and cancels all timers. Once the loop has settled (run all cancelled
  /// and posted handlers), no handler may refer to this object.
  virtual void close() = 0;

protected:
  /// Call it whenever a connection has ended, so that a drain ends with the last one.
  void report_ended() const {
    if (on_ended_)
      on_ended_();
  }

  /// Call it when new connections are welcome again after `full`.
  void report_room() const {
    if (on_room_)
      on_room_();
  }

private:
  friend class port_server;

  // Null before `start` and from `close` on.
  std::function<void()> on_ended_;
  std::function<void()> on_room_;
};

/// Accepts connections and hands them to protocols. Call `add_loop`, `listen`, then `start`, all on
/// one thread. As a member, declare the server after its protocols and everything that they use.
class port_server : public noncopyable {
public:
  /// `loop` accepts all connections, and `protocol` serves the share of that loop.
  /// @pre both outlive the server.
  port_server(event_loop& loop, port_protocol& protocol, logger log);

  /// Closes the listeners and the protocols, and waits until their loops have settled.
  /// @pre not called on one of its loops.
  ~port_server();

  /// Adds a loop. New connections are assigned to the loops in turn, and stay there.
  /// @pre both outlive the server.
  void add_loop(event_loop& loop, port_protocol& protocol);

  /// Gives each loop a listening socket of its own, and lets the system spread the
  /// connections. A loop that is `full` passes a new connection to one that is not. A loop
  /// without connections does not sweep. Call it after `add_loop` and before `listen`.
  void accept_on_each_loop() { each_accepts_ = true; }

  /// Makes a listener at [::] accept only IPv6. Call it before `listen`.
  void leave_ipv4_to_others() { is_ipv6_only_ = true; }

  /// Listens at one more address, whose host must be an IP address. `setting` names it in
  /// error messages: "resp.listen". Fails with ec::invalid_argument, ec::in_use or
  /// ec::system, naming address and remedy.
  [[nodiscard]] error listen(const address& where, std::string_view setting);

  /// Refuses connections while `account`, the port's quota of file descriptors, is used up.
  /// Protocols that close idle connections instead ask the account themselves.
  /// @pre `account` is null or outlives the server's loops.
  void limit(port_account* account) { account_ = account; }

  /// Starts the protocols, and accepts connections. Call it once.
  ///
  /// If `is_held` is given, serving begins only after it has returned false on the accepting loop.
  /// Until then connections wait in the listen backlog, and after the first 10 s they are closed.
  void start(std::function<bool()> is_held = {});

  /// Makes the kernel drop new connection attempts, so clients retry them. Handshakes that have
  /// begun are completed and served. Call it after `start`, on any thread.
  void ignore_new_clients();

  /// Lists the server in `roster`, which may be null. Call it after `start`.
  /// @pre `roster` outlives the server.
  void enlist(port_roster* roster, port_terms terms);

  // These are for the roster, which calls them on any thread.

  [[nodiscard]] bool is_held() const { return is_held_; }
  [[nodiscard]] const std::vector<address>& addresses() const { return addresses_; }

  /// Notes the work in progress. `has_early_work` is true until that work has ended.
  void expect_leave();
  [[nodiscard]] bool has_early_work() const { return early_count_ > 0; }

  /// Ignores new clients, and closes the connections as a drain does, but refuses nobody.
  /// `is_vacating` is true once the kernel drops new attempts. Call it at most once.
  void vacate();
  [[nodiscard]] bool is_vacating() const { return vacating_count_ == shares_.size(); }

  /// Closes the connections whose local address is `host`, an IP address, at once.
  void cut(const std::string& host);

  /// Refuses new connections, lets the others finish their work, and calls
  /// `close_connections` if some remain after `within`. Then calls `done` on one of its loops,
  /// unless the server is destroyed first. Call it once, after `start`, on any thread.
  void drain(duration within, std::function<void()> done);

  /// The first address, with the real port if 0 was asked for.
  [[nodiscard]] const address& where() const { return where_; }

private:
  class share;

  void tell_roster(
    const boost::asio::ip::tcp::socket& socket,
    const boost::asio::ip::tcp::endpoint& peer);
  void assign(boost::asio::ip::tcp::socket socket, std::size_t listener);
  void on_each_loop(const std::function<void(share&)>& what);
  [[nodiscard]] boost::system::error_code
  open_listeners(boost::asio::ip::tcp::endpoint& at);

  event_loop& loop_; // The accepting one.
  logger log_;
  address where_;
  std::vector<address> addresses_;
  std::atomic<port_roster*> roster_ = nullptr;
  port_account* account_ = nullptr;
  std::vector<std::unique_ptr<share>> shares_; // The first is that of `loop_`.
  std::size_t listener_count_ = 0;
  std::size_t accepted_count_ = 0;
  std::atomic<bool> is_held_ = true;
  std::atomic<std::size_t> early_count_ = 0;    // Shares with early work.
  std::atomic<std::size_t> vacating_count_ = 0; // Shares that have begun to vacate.
  bool each_accepts_ = false;
  bool is_ipv6_only_ = false;
};

} // namespace troupe::actors
