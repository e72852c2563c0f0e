/// Sets up TLS for the load balancer's connections to its backend servers, with OpenSSL.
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
  /// Returns the context for `group`, after reading its CA file `tls_ca`. Groups with the same CAs
  /// share one object. Thread-safe. Fails with ec::invalid_config, naming the file.
  [[nodiscard]] static expected<std::shared_ptr<const tls_client>>
  of(const group_config& group);

  /// Creates a session for `socket_stream::encrypt_as_client`, or returns null if OpenSSL refuses.
  /// `host` is a name, an IP address, or empty if the group does not verify certificates.
  [[nodiscard]] SSL* begin(std::string host, const tls_resumption& former) const;

  [[nodiscard]] static bool is_established(const SSL* x); ///< The handshake is done.

  /// Returns `former` for a later `begin`. Call after the first input: TLS 1.3 sends tickets late.
  [[nodiscard]] static tls_resumption resumption_of(const SSL* x);

  /// Why the latest read or write of this thread has failed. Empty if TLS is not the cause.
  [[nodiscard]] static std::string failure_of(const SSL* x);

private:
  std::shared_ptr<SSL_CTX> context_;
};

} // namespace troupe::router::front
