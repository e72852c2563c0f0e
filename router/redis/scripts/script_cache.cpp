#include "router/redis/scripts/script_cache.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

namespace troupe::router::redis {

script_cache::text_ptr script_cache::find(std::string_view digest) {
  const auto lock = std::lock_guard{mutex_};
  const auto found = by_digest_.find(digest);
  if (found == by_digest_.end())
    return nullptr;
  by_use_.splice(by_use_.begin(), by_use_, found->second);
  return found->second->text;
}

void script_cache::add(
  const std::string& digest, std::string text, std::optional<std::uint64_t> version) {
  const auto lock = std::lock_guard{mutex_};
  const auto added_at = version.value_or(flushed_at_);
  if (added_at < flushed_at_)
    return;
  if (const auto found = by_digest_.find(digest); found != by_digest_.end()) {
    found->second->version = std::max(found->second->version, added_at);
    return;
  }
  bytes_ += text.size();
  by_use_.push_front(
    {digest, std::make_shared<const std::string>(std::move(text)), added_at});
  by_digest_.emplace(by_use_.front().digest, by_use_.begin());
  while (by_use_.size() > count_max_ || bytes_ > bytes_max_)
    forget(std::prev(by_use_.end()));
}

void script_cache::flushed_at(std::uint64_t version) {
  const auto lock = std::lock_guard{mutex_};
  if (version <= flushed_at_)
    return;
  flushed_at_ = version;
  for (auto at = by_use_.begin(); at != by_use_.end();)
    if (const auto x = at++; x->version < version)
      forget(x);
}

void script_cache::forget(entries::iterator x) {
  bytes_ -= x->text->size();
  by_digest_.erase(x->digest);
  by_use_.erase(x);
}

} // namespace troupe::router::redis
