/// The servers of one group: connections, health, and requests that wait for them.
///
/// Idle connections are kept and used again, the latest first. The front watches them, so
/// it notices when a server closes one. Runs on the loop of the front.
#pragma once

#include "actors/base/time.hpp"
#include "actors/engine/node_clock.hpp"
#include "actors/net/socket_stream_io.hpp"
#include "router/front/proxy/front_metrics.hpp"
#include "router/front/routes/rules.hpp"
#include "router/front/routes/server_group.hpp"
#include "router/front/routes/sticky_clients.hpp"
#include "router/front/routes/waiting_requests.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>

namespace troupe::router {

class front_servers;

/// Why a server does not answer a request.
enum class server_trouble : std::uint8_t {
  unreachable,
  broken, ///< It has closed the connection.
  late,
  malformed,
};

/// Receives the events of a connection while it uses it.
class front_server_user {
public:
  front_server_user() = default;
  front_server_user(const front_server_user&) = delete;
  front_server_user& operator=(const front_server_user&) = delete;

  virtual void connected() = 0;
  virtual void received(std::string_view bytes) = 0;

  /// The server accepts more of the request.
  virtual void request_moved() = 0;

  /// The server has closed its side in an orderly way.
  virtual void server_ended() = 0;

  virtual void server_failed(server_trouble why) = 0;

protected:
  ~front_server_user() = default;
};

class front_connection final : public socket_stream_owner,
                               public std::enable_shared_from_this<front_connection> {
public:
  front_connection(front_servers& all, std::size_t server);

  void connect(front_server_user& user);

  /// Sends a part of the request. `last`: the request is complete, so the server has to
  /// answer in time. Returns false if the connection is broken.
  [[nodiscard]] bool send(std::string_view text, bool last);
  [[nodiscard]] std::size_t unsent_bytes() const { return stream_.unsent_bytes(); }

  /// Stops reading until `go_on`. The server has no time limit meanwhile.
  void pause();
  void go_on();

  /// No time limit: the connection has become a tunnel.
  void take_any_time();
  void end_output() { stream_.end_output(); }

  /// Ends the use of the connection: keeps it for others, or closes it.
  void release(bool keep);

  [[nodiscard]] std::size_t server() const { return server_; }

  /// It has served another request before, so the server may have just closed it.
  [[nodiscard]] bool is_used() const { return is_used_; }

  /// Whether the server has not closed it, as far as the socket knows.
  [[nodiscard]] bool is_alive() const { return stream_.is_alive(); }

  // For `front_servers`:
  void use(front_server_user& user) { user_ = &user; }
  void check(time_point now);
  void close();

private:
  void on_connect(bool success);
  void readable() override;
  void output_moved() override;
  void broken() override { fail(server_trouble::broken); }
  void fail(server_trouble why);
  void set_deadline();

  front_servers& all_;
  std::size_t server_;
  boost::asio::ip::tcp::socket socket_; // Until it is connected.
  socket_stream stream_;
  front_server_user* user_ = nullptr;
  time_point deadline_ = time_point::max();
  bool is_used_ = false;
  bool paused_ = false;
  bool asked_ = false; // The request is complete.
  bool connecting_ = false;
  actors::descriptor_lease lease_; // Until the stream has the socket.
  bool timeless_ = false;
};

class front_prober;

/// What the groups of a front share. Must outlive them.
struct front_environment {
  boost::asio::io_context& context;
  const actors::node_clock& clock;
  metrics_registry& metrics;

  /// Called when a server goes down or up.
  std::function<void(const actors::address& server, bool up)> health_changed;
  socket_poller poller{context};
  random_source random;
};

class front_servers final : public std::enable_shared_from_this<front_servers> {
public:
  /// `former` is the same group in the previous configuration, or null.
  /// @pre there is an endpoint for each server.
  front_servers(
    front_environment& environment, const std::string& name, front_group config,
    std::vector<boost::asio::ip::tcp::endpoint> endpoints, const front_servers* former);
  ~front_servers();

  /// Chooses a server. Returns `refusal::busy` if the request has to wait (`wait`).
  [[nodiscard]] server_group::choice pick(server_group::wish x);

  /// Lets a request wait until a server has room. Returns false if too many wait already.
  [[nodiscard]] bool wait(waiting_request& x);
  void stop_waiting(const waiting_request& x) { waiting_.remove(x); }

  /// A request of `pick` has ended.
  void ended(server_request x, server_group::outcome how);
  void probed(std::size_t server, bool passed);

  /// Another front has found this server down. Probes it, and believes it if the probe fails.
  void suspect(const actors::address& server);
  void confirmed_down(std::size_t server);

  /// Returns an idle connection, or null.
  [[nodiscard]] std::shared_ptr<front_connection>
  take_idle(std::size_t server, front_server_user& user);

  /// Whether the node has a descriptor for `connect`.
  [[nodiscard]] bool may_connect() const {
    auto* account = environment_.poller.account();
    return account == nullptr || account->admits_server();
  }

  /// Connects to the server. `user` hears of the outcome.
  [[nodiscard]] std::shared_ptr<front_connection>
  connect(std::size_t server, front_server_user& user);

  /// Ends what takes too long. Call it regularly.
  void sweep();

  /// Another configuration has replaced this one: keeps no idle connections.
  void retire();
  void close();

  [[nodiscard]] const front_group& config() const { return config_; }
  [[nodiscard]] const sticky_clients& sticky() const { return sticky_; }
  [[nodiscard]] const server_group& group() const { return group_; }
  [[nodiscard]] const std::vector<boost::asio::ip::tcp::endpoint>& endpoints() const {
    return endpoints_;
  }
  [[nodiscard]] front_server_metrics& metrics_of(std::size_t server) {
    return metrics_[server];
  }
  [[nodiscard]] time_point now() const { return environment_.clock.now(); }

private:
  friend class front_connection;

  [[nodiscard]] bool keep(const std::shared_ptr<front_connection>& x);
  void remove(front_connection& x);
  void serve_waiting();
  void tell_health(std::size_t server, bool was_up);

  front_environment& environment_;
  const front_group config_;
  std::vector<boost::asio::ip::tcp::endpoint> endpoints_;
  sticky_clients sticky_;
  server_group group_;
  std::vector<front_server_metrics> metrics_;
  waiting_requests waiting_;
  std::vector<std::vector<std::shared_ptr<front_connection>>> idle_; // For each server.
  std::unordered_map<const front_connection*, std::shared_ptr<front_connection>> open_;
  std::unique_ptr<front_prober> prober_; // Null when retired.
  bool retired_ = false;
  bool will_serve_waiting_ = false;
};

} // namespace troupe::router
