/// Accepts connections at one address, for the ports of clients and for links between nodes.
///
/// Runs on the loop of its context. When the process has no file descriptors left, it
/// pauses: new connections wait in the system's queue, and existing ones are served.
#pragma once

#include "actors/base/noncopyable.hpp"
#include "actors/base/time.hpp"

#include <cstdint>
#include <functional>
#include <memory>

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/steady_timer.hpp>

namespace troupe::actors {

class port_listener : public noncopyable {
public:
  using tcp = boost::asio::ip::tcp;
  using error_code = boost::system::error_code;

  /// Both functions may pause or close the listener. Neither is called after `close`.
  struct callbacks {
    /// Takes a new connection. `peer` is known even if the connection is broken already.
    std::function<void(tcp::socket socket, const tcp::endpoint& peer)> accepted;

    /// An accept has failed. `is_repeated`: so did the one before it.
    std::function<void(const error_code& why, bool is_repeated)> failed;
  };

  /// Waits for `backoff` after an accept has failed.
  /// @pre `context` outlives the listener.
  port_listener(boost::asio::io_context& context, duration backoff, callbacks tell);

  /// Binds and listens. Call it before `start`, on any thread.
  [[nodiscard]] error_code open(const tcp::endpoint& where) { return open(where, {}); }

  struct options {
    bool is_shared = false;    ///< Other listeners have the same address (SO_REUSEPORT).
    bool is_ipv6_only = false; ///< [::] leaves the clients of IPv4 to another listener.
  };
  [[nodiscard]] error_code open(const tcp::endpoint& where, options how);

  /// Lets listeners with `options::is_shared` join this one after `open`.
  [[nodiscard]] error_code share();

  /// Starts accepting, also after `pause`. Each pending operation keeps `owner` alive.
  /// Without an owner, destroy the listener only after `close`, when its loop has settled.
  void start(std::shared_ptr<const void> owner = nullptr);

  /// Lets new connections wait in the system's queue. One that is being accepted may still
  /// arrive.
  void pause() { paused_ = true; }

  /// Stops accepting for good. Repeated calls do nothing.
  void close();

  /// The port in use, which the system has chosen if 0 was asked for.
  [[nodiscard]] std::uint16_t port() const { return port_; }

  /// Valid between `open` and `close`.
  [[nodiscard]] int descriptor() { return acceptor_.native_handle(); }

private:
  void accept(std::shared_ptr<const void> owner);
  void accept_later(const error_code& why, std::shared_ptr<const void> owner);

  duration backoff_;
  callbacks tell_;
  tcp::acceptor acceptor_;
  tcp::endpoint peer_; // The peer that is being accepted.
  boost::asio::steady_timer backoff_timer_;
  std::uint16_t port_ = 0;
  bool accepting_ = false;
  bool paused_ = true;
  bool troubled_ = false; // The last accept failed.
};

} // namespace troupe::actors
