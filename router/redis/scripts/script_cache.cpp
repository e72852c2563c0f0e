#include "router/redis/scripts/script_cache.hpp"

#include <algorithm>
#include <utility>

namespace troupe::router::redis {

script_cache::text_ptr script_cache::find(std::string_view digest) {
  const auto lock = std::lock_guard{mutex_};
  const auto* found = by_digest_.find(digest);
  return found != nullptr ? found->text : nullptr;
}

void script_cache::add(
  const std::string& digest, std::string text, std::optional<std::uint64_t> version) {
  const auto lock = std::lock_guard{mutex_};
  const auto added_at = version.value_or(flushed_at_);
  if (added_at < flushed_at_)
    return;
  if (const auto* found = by_digest_.peek(digest)) {
    found->version = std::max(found->version, added_at);
    return;
  }
  bytes_ += text.size();
  by_digest_.put(
    digest, {std::make_shared<const std::string>(std::move(text)), added_at});
  while (by_digest_.size() > count_max_ || bytes_ > bytes_max_)
    forget(by_digest_.oldest());
}

void script_cache::flushed_at(std::uint64_t version) {
  const auto lock = std::lock_guard{mutex_};
  if (version <= flushed_at_)
    return;
  flushed_at_ = version;
  for (auto at = by_digest_.begin(); at != by_digest_.end();)
    if (const auto x = at++; x->second.version < version)
      forget(*x);
}

void script_cache::forget(const lru_map<std::string, entry>::entry& x) {
  bytes_ -= x.second.text->size();
  by_digest_.erase(x.first);
}

} // namespace troupe::router::redis
