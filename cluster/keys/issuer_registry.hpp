/// The issuers whose tokens this node accepts, with the keys that it has fetched from them.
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

/// Thread-safe.
class issuer_registry {
public:
  /// Callbacks of the component that fetches keys. They run under the registry's lock, so they must
  /// neither block nor use the registry.
  struct listener {
    std::function<void(const std::vector<token_issuer>&)> issuers_changed{};
    /// A token has a signature that no key of this URL has made.
    std::function<void(const std::string& jwks_uri)> key_missed{};
  };

  /// Replaces the listener, and tells it the present issuers.
  void listen(listener x);

  /// Replaces the accepted issuers. Keeps the keys already fetched from their URLs.
  void replace(std::vector<token_issuer> issuers);

  /// Replaces the keys of all issuers with this URL.
  void keys_are(const std::string& jwks_uri, const std::vector<public_key>& keys);

  [[nodiscard]] std::shared_ptr<const std::vector<token_issuer>> issuers() const;

  /// Verifies `token` and returns its user (see `check_token`). `now` is in seconds since 1970.
  [[nodiscard]] expected<token_user> check(
    std::string_view token, std::int64_t now, std::chrono::milliseconds clock_skew) const;

  /// Grows with each change.
  [[nodiscard]] std::uint64_t version() const { return version_; }

private:
  mutable std::mutex mutex_; // Guards the next two.
  std::shared_ptr<const std::vector<token_issuer>> issuers_
    = std::make_shared<const std::vector<token_issuer>>();
  listener listener_;
  std::atomic<std::uint64_t> version_ = 0;
};

} // namespace troupe::cluster
