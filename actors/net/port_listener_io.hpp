/// Accepts TCP connections at one address, from clients or other nodes. Call `open`, then `start`.
///
/// Runs on the event loop of its Asio context. When the process has no file descriptors left, the
/// listener pauses: new connections wait in the listen backlog, and existing ones are served.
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

    /// Reports a failed accept. `is_repeated` is true if the previous accept failed too.
    std::function<void(const error_code& why, bool is_repeated)> failed;
  };

  /// Waits for `backoff` after an accept has failed.
  /// @pre `context` outlives the listener.
  port_listener(boost::asio::io_context& context, duration backoff, callbacks tell);

  /// Binds and listens. Call it before `start`, on any thread.
  [[nodiscard]] error_code open(const tcp::endpoint& where) { return open(where, {}); }

  struct options {
    bool is_shared = false;    ///< Other listeners have the same address (SO_REUSEPORT).
    bool is_ipv6_only = false; ///< A listener at [::] accepts no IPv4 (IPV6_V6ONLY).
  };
  [[nodiscard]] error_code open(const tcp::endpoint& where, options how);

  /// Sets SO_REUSEPORT after `open`, so that listeners with `is_shared` can bind the same address.
  [[nodiscard]] error_code share();

  /// Starts accepting, also after `pause`. Each pending operation keeps `owner` alive. Without an
  /// owner, destroy the listener only after `close`, once the cancelled handlers have run.
  void start(std::shared_ptr<const void> owner = nullptr);

  /// Stops accepting until the next `start`. An accept in progress may still deliver a connection.
  void pause() { paused_ = true; }

  /// Stops accepting for good. Repeated calls do nothing.
  void close();

  /// The port in use, which the system has chosen if 0 was asked for.
  [[nodiscard]] std::uint16_t port() const { return port_; }

  /// Returns the listening socket, which is valid between `open` and `close`.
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
