/// Checks JSON Web Tokens (RFC 7519), with which the users of an identity provider call services.
///
/// The cluster knows the public key of each issuer. The key, and never the token, decides which
/// algorithm is valid: RS256 for RSA, ES256 for P-256, EdDSA for Ed25519 (RFC 8725, 3.1).
#pragma once

#include "actors/base/config_key.hpp"
#include "actors/base/error.hpp"

#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

// NOLINTNEXTLINE(readability-identifier-naming): OpenSSL names it so.
using EVP_PKEY = struct evp_pkey_st;

namespace troupe::cluster {

struct token_config {
  /// Larger accepts tokens for longer after their end.
  std::chrono::milliseconds clock_skew{30'000};

  /// Describes each setting, with its range.
  [[nodiscard]] static const std::vector<config_key>& keys();
  [[nodiscard]] error validate() const { return check_ranges(keys(), *this); }
};

class public_key {
public:
  /// Reads a key in PEM. Fails with ec::invalid_argument.
  [[nodiscard]] static expected<public_key> read(const std::string& pem);

  /// As tokens name it.
  [[nodiscard]] const std::string& algorithm() const { return algorithm_; }

  /// Whether `signature`, in the form that tokens have, belongs to `content`.
  [[nodiscard]] bool
  has_signed(std::string_view content, std::string_view signature) const;

private:
  std::shared_ptr<EVP_PKEY> key_;
  std::string algorithm_;
};

struct token_issuer {
  std::string name;     ///< The user `ann` is called `ann@NAME` in the cluster.
  std::string issuer;   ///< As `iss` in its tokens.
  std::string audience; ///< Must be in `aud`.
  public_key key;
};

struct token_user {
  std::string name; ///< "ann@login"
  std::int64_t expires = 0;
};

/// Whether `text` has the form of a token. It may still be invalid.
[[nodiscard]] bool is_token(std::string_view text);

/// Whether the token names one of these issuers. Proves nothing.
[[nodiscard]] bool
claims_issuer(std::string_view token, const std::vector<token_issuer>& known);

/// Returns who may use the token now. Fails with ec::unauthorized. An issuer can have several
/// keys, with an element each, while it replaces one.
/// @param now in seconds since 1970, as `expires`
[[nodiscard]] expected<token_user> check_token(
  std::string_view token, const std::vector<token_issuer>& known, std::int64_t now,
  std::chrono::milliseconds clock_skew);

} // namespace troupe::cluster
