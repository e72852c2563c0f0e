#include "cluster/keys/issuer_registry.hpp"

#include <algorithm>
#include <utility>

namespace troupe::cluster {

void issuer_registry::listen(listener x) {
  const auto guard = std::lock_guard{mutex_};
  listener_ = std::move(x);
  if (listener_.issuers_changed)
    listener_.issuers_changed(*issuers_);
}

void issuer_registry::replace(std::vector<token_issuer> issuers) {
  const auto guard = std::lock_guard{mutex_};
  for (auto& x : issuers) {
    const auto former = std::ranges::find(*issuers_, x.jwks_uri, &token_issuer::jwks_uri);
    if (!x.jwks_uri.empty() && former != issuers_->end())
      x.keys = former->keys;
  }
  issuers_ = std::make_shared<const std::vector<token_issuer>>(std::move(issuers));
  ++version_;
  if (listener_.issuers_changed)
    listener_.issuers_changed(*issuers_);
}

void issuer_registry::keys_are(
  const std::string& jwks_uri, const std::vector<public_key>& keys) {
  const auto guard = std::lock_guard{mutex_};
  auto next = *issuers_;
  for (auto& x : next)
    if (!x.jwks_uri.empty() && x.jwks_uri == jwks_uri)
      x.keys = keys;
  issuers_ = std::make_shared<const std::vector<token_issuer>>(std::move(next));
  ++version_;
}

std::shared_ptr<const std::vector<token_issuer>> issuer_registry::issuers() const {
  const auto guard = std::lock_guard{mutex_};
  return issuers_;
}

expected<token_user> issuer_registry::check(
  std::string_view token, std::int64_t now, std::chrono::milliseconds clock_skew) const {
  const auto known = issuers();
  auto result = check_token(token, *known, now, clock_skew);
  if (result)
    return result;
  const auto name = subject_of(result.error());
  const auto guard = std::lock_guard{mutex_};
  for (const auto& x : *known)
    if (x.name == name && !x.jwks_uri.empty() && listener_.key_missed)
      listener_.key_missed(x.jwks_uri);
  return result;
}

} // namespace troupe::cluster
