/// Probes the servers of a group: connects, and for HTTP asks for a path.
///
/// A probe has passed if the server accepts the connection, and for HTTP if it answers with
/// a status from 200 to 399. With TLS, the handshake must succeed, too.
/// Runs on the first thread of the front.
#pragma once

#include "actors/base/time.hpp"
#include "router/front/proxy/server_io.hpp"

#include <cstddef>
#include <memory>
#include <vector>

namespace troupe::router::front {

class prober {
public:
  /// @pre `servers` outlives it.
  explicit prober(front_servers& servers);
  ~prober();

  /// Starts the probes that are due, and ends those that take too long.
  void sweep(time_point now);

  /// Probes the server at the next `sweep`, if servers are probed at all.
  void probe_soon(std::size_t server);

  /// Probes the server at once, and reports it as down if that fails.
  void verify(std::size_t server, time_point now);

private:
  class probe;

  std::vector<std::unique_ptr<probe>> all_; // By server.
};

} // namespace troupe::router::front
