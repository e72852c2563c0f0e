/// Takes all addresses of a front out of service, so that no request fails.
///
/// A listener that closes resets the clients in its queue, and an IP address that moves resets all
/// of its connections. So the system first ignores new clients, which repeat their attempt after
/// a second. Thread-safe.
#pragma once

#include "actors/base/time.hpp"
#include "actors/engine/asio_loop.hpp"
#include "actors/engine/node_clock.hpp"
#include "actors/net/port_server_io.hpp"
#include "router/http/connection_io.hpp"

#include <functional>
#include <mutex>
#include <vector>

namespace troupe::router::front {

class front_departure {
public:
  using callback = std::function<void()>;

  explicit front_departure(const actors::node_clock& clock) : clock_{clock} {}

  // Call these before the others.
  void add(actors::port_server& x) { servers_.push_back(&x); }
  void add(actors::event_loop& loop, http_connections& x) {
    shares_.push_back({&loop, &x});
  }

  // As those of `front_port`.
  void vacate(duration within, const callback& done);
  void drain(duration within, const callback& done);

  /// Begins no further step. Call it before anything that was added is destroyed.
  void cancel();

private:
  using condition = bool (*)(http_connections&);

  struct share {
    actors::event_loop* loop = nullptr;
    http_connections* clients = nullptr;
  };

  void ignore_new_clients(time_point until, const callback& next);

  /// Asks all clients to leave. Calls `next` when each share has met `holds`, or at `until`.
  void await(condition holds, time_point until, const callback& next);

  const actors::node_clock& clock_;
  std::mutex mutex_; // Guards both lists.
  std::vector<actors::port_server*> servers_;
  std::vector<share> shares_;
};

} // namespace troupe::router::front
