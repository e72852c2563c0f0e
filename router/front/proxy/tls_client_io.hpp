/// TLS from the load balancer to its servers, with OpenSSL.
#pragma once

#include "actors/net/tls_io.hpp"
#include "router/front/routes/group.hpp"

#include <memory>
#include <string>

struct ssl_session_st;

namespace troupe::router::front {

/// Lets a later connection to the same server skip most of the handshake. May be null.
using tls_resumption = std::shared_ptr<ssl_session_st>;

/// The TLS context of a group of backend servers, with the trusted CAs. Immutable.
class tls_client {
public:
  /// Reads `tls_ca`. While an object is in use, the same authorities give the same object.
  /// Thread-safe. Fails with ec::invalid_config, naming the file.
  [[nodiscard]] static expected<std::shared_ptr<const tls_client>>
  of(const group_config& group);

  /// Creates a session for `socket_stream::encrypt_as_client`, or returns null if OpenSSL refuses.
  /// `host` is a name, an IP address, or empty if the group does not verify certificates.
  [[nodiscard]] SSL* begin(std::string host, const tls_resumption& former) const;

  [[nodiscard]] static bool is_established(const SSL* x);

  /// Call it after the first input, because TLS 1.3 sends its tickets after the handshake.
  [[nodiscard]] static tls_resumption resumption_of(const SSL* x);

  /// Why the latest read or write of this thread has failed. Empty if TLS is not the cause.
  [[nodiscard]] static std::string failure_of(const SSL* x);

private:
  std::shared_ptr<SSL_CTX> context_;
};

} // namespace troupe::router::front
