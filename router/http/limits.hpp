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
  /// Timeout of a connection without streams, and of a pause after `http_client::allow_pauses`.
  std::chrono::milliseconds idle_max{3'600'000};
  /// Accept header values with blanks at their ends, as gRPC sends them despite RFC 9113, 8.2.1.
  bool allows_outer_blanks = true;
};

struct http_client_limits {
  head_limits head{}; ///< Limits on the request line and headers.
  std::size_t connections_max = 256;

  std::chrono::milliseconds idle_max{60'000}; ///< Timeout between requests.

  /// The time allowed for a request's headers, counted from the first byte. Also the longest pause
  /// of a client while it sends its body or reads our response.
  std::chrono::milliseconds client_deadline{10'000};

  std::optional<http2_limits> http2{}; ///< None: the port speaks only HTTP/1.

  /// During a graceful shutdown, the port closes an HTTP/1 connection unannounced only after this
  /// idle time, because the next request of a busy client may be on its way.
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
  /// The networks whose connections begin with a header of the PROXY protocol. Null: none.
  const network_set* proxies = nullptr;

  /// Returns the certificates for a new connection. Null: no TLS.
  std::function<std::shared_ptr<const actors::tls_certificates>()> certificates{};
};

} // namespace troupe::router
