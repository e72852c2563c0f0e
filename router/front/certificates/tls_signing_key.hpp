/// The keys with which the load balancer signs ACME and certificate requests. Wraps OpenSSL.
#pragma once

#include "actors/base/secret.hpp"

#include <memory>
#include <optional>
#include <string>
#include <string_view>

using EVP_PKEY = struct evp_pkey_st; // NOLINT(readability-identifier-naming)

namespace troupe::router::front {

/// A private key on the curve P-256. Immutable. Stops the process if OpenSSL has no memory.
class signing_key {
public:
  [[nodiscard]] static signing_key generate();

  /// Reads the result of `pem`.
  [[nodiscard]] static std::optional<signing_key> from_pem(const secret& text);

  [[nodiscard]] secret pem() const;

  /// The public key as JSON, in the form that RFC 7638 hashes.
  [[nodiscard]] std::string jwk() const;

  /// The hash of the public key, in base64url (RFC 7638).
  [[nodiscard]] std::string thumbprint() const;

  /// Signs `text` with ES256. Returns the numbers r and s, of 32 bytes each (RFC 7518, 3.4).
  [[nodiscard]] std::string sign(std::string_view text) const;

  /// A request for a certificate for this key (RFC 2986), in DER.
  [[nodiscard]] std::string certificate_request(const std::string& host) const;

private:
  explicit signing_key(EVP_PKEY* owned);

  std::shared_ptr<EVP_PKEY> key_;
};

} // namespace troupe::router::front
