/// The cluster's built-in certificate authority, which issues TLS certificates for nodes' ports.
/// Its key and root certificate derive deterministically from a secret. So all nodes have the
/// same authority without storing or exchanging it. Clients have installed that root, so it must
/// never change: docs/internals/formats/authority.md.
#pragma once

#include "actors/base/error.hpp"
#include "actors/base/secret.hpp"

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::cluster {

/// Certificates are backdated by this time, for clients whose clock is behind.
inline constexpr auto certificate_lead = std::chrono::seconds{std::chrono::days{1}};

/// What the certificate of a node says.
struct certificate_spec {
  std::string node;               ///< The node's name.
  std::vector<std::string> hosts; ///< As `certificate_host` returns them. One at least.
  std::int64_t now = 0;           ///< The time of issue, in seconds since 1970.
  std::chrono::seconds life{};    ///< How long the certificate is valid.

  /// Whether the certificate must be replaced at the time `at`: after a third of its life, so
  /// that clients whose clock is ahead accept it, and if our clock was set back.
  [[nodiscard]] bool is_due(std::int64_t at) const;
};

/// Holds the root key, and signs certificates with it. Immutable.
class certificate_authority {
public:
  /// Derives the authority from `seed`, a secret that all nodes share (`key_ring::authority()`).
  /// Takes about a millisecond. Stops the process if OpenSSL has no P-256, or no memory.
  explicit certificate_authority(const secret& seed);

  /// Returns the root certificate, which clients must trust.
  [[nodiscard]] std::string root_pem() const;

  /// Returns the root's fingerprint, as browsers and OpenSSL show it: SHA-256, "3F:9C:...".
  [[nodiscard]] std::string fingerprint() const;

  /// Returns a new certificate, the root and a new private key, in PEM. Takes less than a
  /// millisecond. Fails with ec::system.
  [[nodiscard]] expected<secret> issue(const certificate_spec& x) const;

private:
  struct root;
  std::shared_ptr<const root> root_;
};

/// Returns a DNS name or an IP address as certificates have it. None if `text` is neither, or
/// means all addresses, as 0.0.0.0 does. A name may begin with "*.".
[[nodiscard]] std::optional<std::string> certificate_host(std::string_view text);

} // namespace troupe::cluster
