/// TLS for the SQL proxy's connections to database servers, with OpenSSL.
#pragma once

#include "actors/net/tls_io.hpp"

#include <memory>
#include <string>

namespace troupe::sql {

/// The client-side TLS context that those connections share. Immutable.
class server_tls {
public:
  /// `authorities`: the path of a PEM file, as `sql.server_ca`. Empty: any certificate is
  /// accepted. Fails with ec::invalid_config.
  [[nodiscard]] static expected<std::shared_ptr<const server_tls>>
  load(const std::string& authorities);

  /// Returns the state for a new connection, which the caller owns. `host` is the name or IP
  /// address that a verified certificate must have.
  [[nodiscard]] SSL* begin(const std::string& host) const;

  [[nodiscard]] static bool is_established(const SSL* x); ///< The handshake is done.

private:
  std::shared_ptr<SSL_CTX> context_;
};

} // namespace troupe::sql
