/// A public key that verifies the signatures of JSON Web Tokens.
///
/// The key, and never the token, decides which algorithms are valid (RFC 8725, 3.1): RS256 to
/// RS512 and PS256 to PS512 for RSA, the one of its curve for ECDSA, and EdDSA for Ed25519.
#pragma once

#include "actors/base/error.hpp"

#include <memory>
#include <string>
#include <string_view>

// NOLINTNEXTLINE(readability-identifier-naming): OpenSSL names it so.
using EVP_PKEY = struct evp_pkey_st;

namespace troupe::cluster {

/// Thread-safe. The factory functions fail with ec::invalid_argument. RSA needs 2048 bits or more.
class public_key {
public:
  /// Parses a SubjectPublicKeyInfo, an RSAPublicKey or an X.509 certificate (ignoring its dates).
  [[nodiscard]] static expected<public_key> from_der(std::string_view bytes);

  /// From the members of a JSON Web Key (RFC 7518, 6). Numbers are big-endian bytes. `curve` is
  /// "P-256", "P-384", "P-521" or "Ed25519". The last takes the raw key as `x`, and ignores `y`.
  [[nodiscard]] static expected<public_key>
  from_rsa(std::string_view modulus, std::string_view exponent);
  [[nodiscard]] static expected<public_key>
  from_curve(std::string_view curve, std::string_view x, std::string_view y);

  /// Returns a copy with the key id (`kid`) and `alg` of a JSON Web Key. Both may be empty.
  [[nodiscard]] expected<public_key> named(std::string id, std::string algorithm) const;

  /// As `kid` in tokens, or empty.
  [[nodiscard]] const std::string& id() const { return id_; }

  /// Whether this key permits `algorithm`, the `alg` of a token.
  [[nodiscard]] bool signs_with(std::string_view algorithm) const;

  /// Verifies `signature` (a token's signature after base64url decoding) over `content`.
  [[nodiscard]] bool has_signed(
    std::string_view algorithm, std::string_view content,
    std::string_view signature) const;

private:
  /// Takes over `key`, which may be null.
  [[nodiscard]] static expected<public_key> adopt(EVP_PKEY* key);

  std::shared_ptr<EVP_PKEY> key_;
  std::string_view kind_; // "RSA", or the name of its curve.
  std::string id_;
  std::string only_algorithm_; // Empty: all of its kind.
};

/// Whether `name` is a supported value of a token's `alg`.
[[nodiscard]] bool is_token_algorithm(std::string_view name);

/// The error for a private key in the place of a public one.
[[nodiscard]] error private_key_refused();

} // namespace troupe::cluster
