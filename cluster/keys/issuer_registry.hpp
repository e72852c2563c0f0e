/// Authenticates users by JSON Web Token. Holds the identity providers (issuers) that this node
/// trusts, and the public keys fetched from them. Thread-safe.
#pragma once

#include "cluster/keys/token.hpp"

#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::cluster {

class issuer_registry {
public:
  /// Callbacks of the component that fetches keys. They run under the registry's lock, so they must
  /// neither block nor use the registry.
  struct listener {
    std::function<void(const std::vector<token_issuer>&)> issuers_changed{};
    /// Called when no known key from `jwks_uri` verifies a token, so the keys may be outdated.
    std::function<void(const std::string& jwks_uri)> key_missed{};
  };

  /// Replaces the listener, and tells it the present issuers.
  void listen(listener x);

  /// Replaces the accepted issuers. Keeps the keys already fetched from their URLs.
  void replace(std::vector<token_issuer> issuers);

  /// Stores freshly fetched `keys` in all issuers with this URL, replacing their old keys.
  void keys_are(const std::string& jwks_uri, const std::vector<public_key>& keys);

  [[nodiscard]] std::shared_ptr<const std::vector<token_issuer>> issuers() const;

  /// Verifies `token` and returns its user (see `check_token`). `now` is in seconds since 1970.
  [[nodiscard]] expected<token_user> check(
    std::string_view token, std::int64_t now, std::chrono::milliseconds clock_skew) const;

  /// A counter that grows whenever issuers or keys are replaced.
  [[nodiscard]] std::uint64_t version() const { return version_; }

private:
  mutable std::mutex mutex_; // Guards the next two.
  std::shared_ptr<const std::vector<token_issuer>> issuers_
    = std::make_shared<const std::vector<token_issuer>>();
  listener listener_;
  std::atomic<std::uint64_t> version_ = 0;
};

} // namespace troupe::cluster
