/// What precedes HTTP on the connections of a port.
#pragma once

#include <functional>
#include <memory>

namespace troupe::actors {
class tls_certificates;
} // namespace troupe::actors

namespace troupe::router {

class network_set;

struct http_preface {
  /// Clients that begin with a header of the PROXY protocol. Null: none.
  const network_set* proxies = nullptr;

  /// Returns the certificates for a new connection. Null: no TLS.
  std::function<std::shared_ptr<const actors::tls_certificates>()> certificates{};
};

} // namespace troupe::router
