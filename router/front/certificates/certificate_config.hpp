/// The settings of the load balancer's TLS: sections `front` and `acme` of the node's config file.
#pragma once

#include "actors/base/config_key.hpp"

#include <chrono>
#include <string>
#include <vector>

namespace troupe::router::front {

struct certificate_config {
  /// Raises an alert this long before a certificate expires.
  std::chrono::milliseconds certificate_warning{std::chrono::days{14}};
  std::chrono::milliseconds ticket_key_life{std::chrono::hours{2}}; ///< Rotation period.
  std::string tls_ciphers{}; ///< Narrows the TLS 1.2 ciphers, as an OpenSSL list.
  std::string tls_curves{};  ///< Such as "X25519:secp384r1". Empty: OpenSSL's.
  bool tls_tickets = true;   ///< Lets clients resume sessions with tickets.

  [[nodiscard]] static const std::vector<config_key>& keys(); ///< Names, ranges, help.
  [[nodiscard]] error validate() const;
};

struct acme_config {
  std::string directory{};     ///< The authority's ACME directory URL. Empty: no orders.
  std::string contact{};       ///< The operator's mail address.
  bool agree_to_terms = false; ///< Accepts the authority's terms; needed to order.
  std::string ca_file{}; ///< PEM roots for the directory's HTTPS. Empty: the system's.
  std::chrono::milliseconds retry_min{std::chrono::minutes{2}}; ///< First back-off.
  std::chrono::milliseconds retry_max{std::chrono::hours{6}};   ///< Longest back-off.
  std::chrono::milliseconds lease{30'000}; ///< Others take over a silent node's order.

  /// Returns a sentence that names the settings still needed to order certificates, or empty.
  [[nodiscard]] std::string missing() const;

  [[nodiscard]] static const std::vector<config_key>& keys();
  [[nodiscard]] error validate() const;
};

} // namespace troupe::router::front
