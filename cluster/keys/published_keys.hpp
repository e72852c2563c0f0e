/// Parses the public keys that identity providers (issuers) publish for verifying JSON Web Tokens.
/// Source: RFC 7517 (JSON Web Keys), RFC 7468 (PEM), OpenID Connect Discovery 1.0.
#pragma once

#include "cluster/keys/public_key.hpp"

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::cluster {

/// A token without `kid` is tried with each key of its issuer, so larger key sets are rejected.
inline constexpr auto issuer_keys_max = std::size_t{100};

/// Parses a JSON Web Key or key set, or public keys or a certificate in PEM or bare base64. Returns
/// at least one key, or fails with ec::invalid_argument.
[[nodiscard]] expected<std::vector<public_key>> read_public_keys(std::string_view text);

/// An identity provider's response: a JSON Web Key Set or an OpenID discovery document.
struct key_document {
  std::vector<public_key> keys{}; ///< Only the keys that can verify tokens.
  std::string why_none{};         ///< Why `keys` is empty, if it is.

  /// These two are set only in a discovery document.
  std::string jwks_uri{};
  std::string issuer{};
};

/// Reads a set of keys, or the configuration of a provider. Fails with ec::invalid_argument.
[[nodiscard]] expected<key_document> read_key_document(std::string_view text);

/// Checks that `url` is safe from tampering in transit: it must use https, or http with a loopback
/// address. Fails with ec::invalid_argument.
[[nodiscard]] error check_key_url(std::string_view url);

/// Returns the URL of the issuer's OpenID discovery document.
[[nodiscard]] std::string discovery_url(std::string_view issuer);

} // namespace troupe::cluster
