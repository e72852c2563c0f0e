/// What an HTTP port demands of its clients: limits of size and time, TLS and the PROXY protocol.
#pragma once

#include "router/http/head.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>

namespace troupe::router {

struct http2_limits {
  std::size_t connections_max = 10'000;
  std::uint32_t streams_max = 512; ///< Concurrent streams of one connection.
  /// How many streams of one connection may be reset per second before they are answered.
  std::uint32_t resets_max = 2'000;
  /// For a connection without streams, and for a pause after `http_client::allow_pauses`.
  std::chrono::milliseconds idle_max{3'600'000};
  /// Clients of gRPC send values with blanks at their ends, against RFC 9113, section 8.2.1.
  bool allows_outer_blanks = true;
};

struct http_client_limits {
  head_limits head{};
  std::size_t connections_max = 256;

  /// For a connection without a request.
  std::chrono::milliseconds idle_max{60'000};

  /// For a whole head, counted from its first byte. Also for a pause of the client while
  /// its body or our response is under way.
  std::chrono::milliseconds client_deadline{10'000};

  std::optional<http2_limits> http2{}; ///< None: the port speaks only HTTP/1.

  /// While the port drains, it closes a connection of HTTP/1 unannounced only if that has been
  /// idle for this long. The next request of a busy client may be on its way.
  std::chrono::milliseconds drain_idle_min{0};
};

} // namespace troupe::router

namespace troupe::actors {
class tls_certificates;
} // namespace troupe::actors

namespace troupe::router {

// What precedes HTTP on the connections of a port.

class network_set;

struct http_preface {
  /// Clients that begin with a header of the PROXY protocol. Null: none.
  const network_set* proxies = nullptr;

  /// Returns the certificates for a new connection. Null: no TLS.
  std::function<std::shared_ptr<const actors::tls_certificates>()> certificates{};
};

} // namespace troupe::router
