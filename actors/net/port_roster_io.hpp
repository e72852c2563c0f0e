/// Lists the open client ports of a node, for the owner of an address that moves between nodes
/// (router/address). It tells whether the ports are ready and who connects to them, and empties
/// them before the address moves. Thread-safe. A port joins with `port_server::enlist`, and leaves
/// when it is destroyed.
#pragma once

#include "actors/base/address.hpp"
#include "actors/base/noncopyable.hpp"
#include "actors/net/port_budget.hpp"

#include <atomic>
#include <cstdint>
#include <deque>
#include <functional>
#include <mutex>
#include <string>
#include <vector>

namespace troupe::actors {

class port_server;

/// The address at which clients reach any one of the nodes. Empty: there is none.
struct public_host {
  std::string text;
};

/// What the roster knows of a port. The functions may be null, and are called on any thread.
struct port_terms {
  port_kind kind{};
  std::function<bool()> is_ready{};  ///< Whether the port could serve a client now.
  std::function<void()> on_vacate{}; ///< Ends streams that the protocol cannot end.
};

class port_roster : public noncopyable {
public:
  struct listener {
    port_kind kind{};
    address where;
  };

  /// A connection that a port has accepted.
  struct arrival {
    std::uint16_t port = 0; ///< The node's.
    address client;
  };

  [[nodiscard]] std::vector<listener> listeners() const;
  [[nodiscard]] bool are_ready() const;

  /// Collects the connections to `host`, an IP address, from now on. Calls `wake`, on a port's
  /// thread, for the first one after each `take_arrivals`. Replaces an earlier watcher.
  void watch_arrivals(const std::string& host, std::function<void()> wake);

  /// Returns the collected connections, the oldest first, and at most the newest 1,024.
  [[nodiscard]] std::deque<arrival> take_arrivals();

  // The steps of a departure, in this order, as `port_server` describes them.
  void expect_leave(port_kind x) const;
  [[nodiscard]] bool has_early_work() const;
  void vacate(port_kind x) const;
  [[nodiscard]] bool is_vacating(port_kind x) const;
  void cut(port_kind x, const std::string& host) const;

private:
  friend class port_server;

  struct entry {
    port_server* server = nullptr;
    port_terms terms;
  };

  void add(port_server& server, port_terms terms);
  void remove(const port_server& server);
  void note_arrival(const address& local, address client);

  mutable std::mutex mutex_;
  std::vector<entry> entries_;

  std::atomic<bool> is_watched_ = false; // Otherwise, ports do not look at the addresses.
  std::mutex arrivals_mutex_;
  std::string watched_host_;
  std::function<void()> wake_;
  std::deque<arrival> arrivals_;
};

} // namespace troupe::actors
