/// Restricts the ciphers and curves that the load balancer offers in TLS. Lists use OpenSSL syntax.
#pragma once

#include <string>
#include <vector>

namespace troupe::actors {
class tls_certificates;
} // namespace troupe::actors

namespace troupe::router::front {

/// The ciphers of TLS 1.2 that `make_tls_context` offers.
inline constexpr auto offered_ciphers = "ECDHE+AESGCM:ECDHE+CHACHA20";

/// Returns the certificate-based TLS 1.2 ciphers that `list` allows. Empty if `list` is invalid.
[[nodiscard]] std::vector<std::string> ciphers_in(const std::string& list);

/// Whether `part` names at least one cipher, and `list` allows all of them.
[[nodiscard]] bool has_ciphers(const std::string& list, const std::string& part);

[[nodiscard]] bool are_curves(const std::string& list); ///< Whether OpenSSL accepts it.

/// Restricts the ciphers and curves of `x`. An empty list changes nothing. Unless `has_tickets`,
/// also turns session tickets off.
/// @pre no connection uses `x` yet. The lists are valid, and `ciphers` outlives all handshakes.
void narrow_offer(
  const actors::tls_certificates& x, const std::string& ciphers,
  const std::string& curves, bool has_tickets);

} // namespace troupe::router::front
