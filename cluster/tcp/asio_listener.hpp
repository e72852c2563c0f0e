/// Accepts TCP connections from nodes and cluster clients, and sends each to an owning actor.
#pragma once

#include "actors/net/port_budget.hpp"
#include "actors/net/port_listener_io.hpp"
#include "actors/remote/transport.hpp"
#include "cluster/tcp/asio_residents.hpp"
#include "cluster/tcp/asio_stream.hpp"

#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include <boost/asio/ip/tcp.hpp>

namespace troupe::cluster {

/// Limits the file descriptors of accepted connections. Runs on the transport's event loop. A new
/// connection is always taken, because it may come from a node or an operator's shell. To make
/// room, an older one is closed: one in its handshake, or else the oldest client's, never a node's.
class link_admission {
public:
  /// `account` is the port's budget of descriptors. Null: no limit.
  explicit link_admission(actors::port_account* account) : account_{account} {}

  /// Takes in a new connection, and closes others if descriptors are used up.
  /// Cost: O(1) while there is room, otherwise O(connections).
  void admit(const std::shared_ptr<tcp_stream>& stream);

private:
  void forget_closed();
  [[nodiscard]] std::shared_ptr<tcp_stream> least_needed();

  actors::port_account* account_;
  std::vector<std::weak_ptr<tcp_stream>> accepted_; // The oldest first.
  std::size_t forget_at_ = 0;                       // A size of `accepted_`.
};

/// What a listener needs of its transport.
struct tcp_listener_setup {
  std::shared_ptr<io_residents> home; ///< Owns the listener and its connections.
  std::function<actors::connection_id()> draw_id; ///< Returns a new connection id.
  std::function<void(const error&)> accept_failed;
  std::chrono::milliseconds backoff; ///< The pause after a failed accept.
  tcp_stream_config connections;
  actors::port_account* account = nullptr; ///< Null: no limit.
};

/// The listening socket. Sends `owner` an `actors::accepted` for each connection.
class tcp_acceptor final : public io_resident,
                           public std::enable_shared_from_this<tcp_acceptor> {
public:
  tcp_acceptor(tcp_listener_setup setup, actors::listener_owner owner);

  /// Binds and listens, and returns the bound address. Call it before `start`, on any thread.
  [[nodiscard]] expected<actors::address> open(const actors::address& where);

  /// Begins to accept. On the loop's thread.
  void start();
  void stop() override; ///< Called on the loop's thread when the transport shuts down.

  /// Stops accepting connections. Any thread may call it.
  void close();

private:
  using error_code = boost::system::error_code;

  void on_accept(
    boost::asio::ip::tcp::socket socket, const boost::asio::ip::tcp::endpoint& peer);
  void on_failure(const error_code& code);
  [[nodiscard]] actors::listener_owner present_owner();
  void close_socket();

  tcp_listener_setup setup_;
  actors::port_listener listener_;
  link_admission admission_{setup_.account};
  std::string where_;

  std::mutex mutex_; // Guards all below, and the life of the descriptor.
  actors::listener_owner owner_;
  int descriptor_ = -1; // -1 once closed.
};

/// The handle that the transport returns. Destroying it stops the acceptor.
class tcp_listener final : public actors::listener {
public:
  tcp_listener(std::shared_ptr<tcp_acceptor> acceptor, actors::address where)
      : acceptor_{std::move(acceptor)}, where_{std::move(where)} {}
  ~tcp_listener() override { acceptor_->close(); }

  [[nodiscard]] const actors::address& where() const override { return where_; }

private:
  std::shared_ptr<tcp_acceptor> acceptor_;
  actors::address where_;
};

} // namespace troupe::cluster
