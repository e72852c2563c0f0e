/// The reverse proxy's connections to backend servers. A *group* is a set of interchangeable
/// servers, and a `server` number is an index into it. `server_pool` has what all threads share.
/// Idle connections are reused, the latest first, and are watched in case the server closes them.
#pragma once

#include "actors/base/noncopyable.hpp"
#include "actors/base/time.hpp"
#include "actors/engine/node_clock.hpp"
#include "actors/net/socket_stream_io.hpp"
#include "router/front/proxy/front_metrics.hpp"
#include "router/front/proxy/pool_io.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include <boost/asio/generic/stream_protocol.hpp>
#include <boost/asio/io_context.hpp>

namespace troupe::router::front {

class upstream;

/// Why a server does not answer a request.
enum class server_failure : std::uint8_t {
  unreachable,
  broken,        ///< The server has closed the connection.
  late,          ///< A timeout has passed, or the server's machine is silent.
  malformed,     ///< The response is not valid HTTP/1.1.
  no_descriptor, ///< The node lacks a descriptor or memory. This is no fault of the server.
};

/// Receives the events of a `server_connection`, from `connect` or `use` until `release`.
class connection_user : public noncopyable {
public:
  connection_user() = default;

  virtual void connected() = 0;
  virtual void received(std::string_view bytes) = 0;

  virtual void request_moved() = 0; ///< The server accepts more of the request.

  virtual void server_ended() = 0; ///< The server has closed its side cleanly.

  virtual void server_failed(server_failure why) = 0;

protected:
  ~connection_user() = default;
};

/// One connection to a server. Get it from `upstream`, call `send`, and at last `release`.
class server_connection final : public actors::socket_stream_owner,
                                public std::enable_shared_from_this<server_connection> {
public:
  server_connection(upstream& all, std::size_t server);

  void connect(connection_user& user);

  /// Sends a piece of the request. `last` completes the request and starts the response timeout. A
  /// server may answer and close before it has read the request. So after a failed write, all
  /// output is dropped and the connection goes on reading. Returns false only if a reused
  /// connection has taken nothing of the request, which can then be repeated.
  [[nodiscard]] bool send(std::string_view text, bool last);
  [[nodiscard]] std::size_t unsent_bytes() const { return stream_.unsent_bytes(); }

  /// Stops reading until `go_on`. The server has no time limit meanwhile.
  void pause();
  void go_on();

  /// Disables the timeouts, because the connection has become a tunnel.
  void take_any_time();
  void end_output() { stream_.end_output(); }

  /// Applies the server's keep-alive timeout: reuse ends 1 s before `announced`, counted from now.
  void keep_at_most(duration announced);

  /// Excludes the connection from `take_idle`, because the server may have bound a login to it.
  void make_private() { is_private_ = true; }
  [[nodiscard]] bool is_private() const { return is_private_; }

  /// Ends the use of the connection: keeps it for another request, or closes it.
  void release(bool keep);

  [[nodiscard]] std::size_t server() const { return server_; }
  [[nodiscard]] const upstream& group() const { return all_; }
  [[nodiscard]] bool is_open_to(const upstream& x) const {
    return &x == &all_ && stream_.is_open();
  }
  [[nodiscard]] bool is_idle() const { return is_used_ && user_ == nullptr; }

  /// Whether the connection is reused, in which case the server may have just closed it.
  [[nodiscard]] bool is_used() const { return is_used_; }

  /// Whether the server's side is still open, as far as the socket knows.
  [[nodiscard]] bool is_alive() const { return stream_.is_alive(); }

  // Only for `upstream`. `use` lends an idle connection to `user`; `check` enforces `deadline`,
  // and fails a connection that `awaits_server` if the server's machine is silent.
  void use(connection_user& user);
  [[nodiscard]] time_point deadline() const { return deadline_; }
  [[nodiscard]] bool awaits_server() const {
    return user_ != nullptr && !connecting_ && !paused_;
  }
  [[nodiscard]] bool is_due(time_point now) const; ///< Whether `check` has work.
  void check(time_point now);
  void close();

private:
  void on_connect(boost::system::error_code failure);
  [[nodiscard]] boost::system::error_code open_stream();
  void shake_hands();
  void on_established();
  void readable() override;
  void output_moved() override;
  void output_failed() override;
  void broken() override;
  void stop_writing();
  [[nodiscard]] std::string failure_of_stream() const;
  void fail(server_failure why, std::string_view cause);
  void check_silence(time_point now);
  void set_deadline();
  void deadline_is(time_point at);

  upstream& all_;
  std::size_t server_;
  boost::asio::generic::stream_protocol::socket socket_; // Until it is connected.
  actors::socket_stream stream_;
  SSL* ssl_ = nullptr; // Belongs to the stream.
  connection_user* user_ = nullptr;
  time_point deadline_ = time_point::max();
  time_point kept_until_ = time_point::max();
  time_point next_silence_check_{};
  bool is_used_ = false;
  bool is_private_ = false;
  bool paused_ = false;
  bool asked_ = false;      // The request is complete.
  bool has_sent_ = false;   // A part of this request.
  bool connecting_ = false; // Until the end of the handshake.
  bool write_failed_ = false;
  bool has_received_ = false;
  actors::descriptor_lease lease_; // Until the stream has the socket.
  bool timeless_ = false;
};

class prober;

/// What the groups of one thread share. Must outlive them.
struct environment {
  boost::asio::io_context& context;
  const actors::node_clock& clock;
  metrics_registry& metrics;
  std::size_t thread_count = 1;
  bool probes = true; ///< This thread runs the health checks. Only one does.

  /// Asks for calls of `upstream::sweep`, until that returns false.
  std::function<void()> start_sweeping{};
  bool is_sweeping = false;

  actors::socket_poller poller{context};

  void needs_sweeps() const {
    if (!is_sweeping)
      start_sweeping();
  }
};

/// One thread's connections and queued requests for one group of servers.
class upstream final : public pool_member, public std::enable_shared_from_this<upstream> {
public:
  upstream(front::environment& environment, std::shared_ptr<server_pool> shared);
  ~upstream();

  /// Chooses a server. Then call `take_idle` or `connect`, and at last `ended`. If the result is
  /// `refusal::busy`, call `wait` instead.
  [[nodiscard]] server_group::choice pick(server_group::pick_options x);

  /// Queues a request while servers are full. `bound`: its sticky server. False: the queue is full.
  [[nodiscard]] bool wait(waiting_request& x, std::optional<std::size_t> bound);
  void stop_waiting(const waiting_request& x);

  /// Reports the outcome of a request for which `pick` chose a server.
  void ended(server_request x, server_group::outcome how);

  /// Logs the cause of a failure as a rate-limited warning. Call it before `ended`, which passes
  /// the cause on to the journal (the cluster's event log). `request`: "GET /path".
  void log_failure(std::size_t server, server_failure why, std::string_view request);

  /// Describes the server's latest failure if that was `why`; otherwise returns a general text.
  [[nodiscard]] std::string_view cause_of(std::size_t server, server_failure why) const;

  /// Probes a server that another load balancer reports as down. One failed probe confirms that.
  void suspect(std::string_view server);
  void probe_soon(std::size_t server);

  /// Returns an idle connection, or null.
  [[nodiscard]] std::shared_ptr<server_connection>
  take_idle(std::size_t server, connection_user& user);

  /// Whether the node has a descriptor for `connect`.
  [[nodiscard]] bool may_connect() const {
    auto* account = environment_.poller.account();
    return account == nullptr || account->admits_server();
  }

  /// Connects to the server. `user` hears of the outcome.
  [[nodiscard]] std::shared_ptr<server_connection>
  connect(std::size_t server, connection_user& user);

  /// Times out overdue connections and requests. Returns whether any deadline remains.
  bool sweep();

  /// Stops keeping idle connections, because a new configuration has replaced this one.
  void retire();
  void close();

  [[nodiscard]] const group_config& config() const { return pool_->config(); }
  [[nodiscard]] const sticky_clients& sticky() const { return pool_->sticky(); }
  [[nodiscard]] server_pool& pool() const { return *pool_; }
  [[nodiscard]] server_metrics& metrics_of(std::size_t server) {
    return pool_->metrics_of(server);
  }
  [[nodiscard]] time_point now() const { return environment_.clock.now(); }

private:
  friend class server_connection;

  /// What this thread has of one server.
  struct server_share {
    std::vector<std::shared_ptr<server_connection>> idle{};
    tls_resumption resumption{};
    server_failure failure = server_failure::unreachable; // The latest one.
    std::string cause{};                                  // The text for `failure`.
  };

  struct waiter {
    waiting_request* which = nullptr;
    time_point until{};
  };

  void take_turn(std::uint64_t ticket) override;
  void add_waiter(std::uint64_t ticket, waiter x);
  waiter remove_waiter(std::uint64_t ticket);
  void note(std::size_t server, server_failure why, std::string_view cause);
  [[nodiscard]] bool keep(const std::shared_ptr<server_connection>& x);
  void remove(server_connection& x);

  front::environment& environment_;
  std::shared_ptr<server_pool> pool_;
  // This thread's index in the pool, once a request has waited.
  std::optional<std::size_t> thread_;
  std::map<std::uint64_t, waiter> waiting_; // By ticket.
  std::unordered_map<const waiting_request*, std::uint64_t> tickets_;
  std::vector<server_share> servers_;
  std::unordered_map<const server_connection*, std::shared_ptr<server_connection>> open_;
  std::unique_ptr<prober> prober_; // Null when retired, and on most threads.
  bool retired_ = false;
  bool is_own_fault_ = false; // While a user hears of `server_failure::no_descriptor`.
};

} // namespace troupe::router::front
