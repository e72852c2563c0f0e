#include "actors/parts/alerts.hpp"

namespace troupe::parts {

void alerts::raise(alert x) {
  const auto guard = std::lock_guard{mutex_};
  auto key = std::pair{x.condition, x.subject};
  if (standing_.size() < count_max || standing_.contains(key))
    standing_.insert_or_assign(std::move(key), std::move(x));
}

void alerts::end(std::string_view condition, std::string_view subject) {
  const auto guard = std::lock_guard{mutex_};
  standing_.erase({std::string{condition}, std::string{subject}});
}

std::vector<alert> alerts::list() const {
  const auto guard = std::lock_guard{mutex_};
  auto result = std::vector<alert>{};
  result.reserve(standing_.size());
  for (const auto& x : standing_)
    result.push_back(x.second);
  return result;
}

std::shared_ptr<alerts> alerts_of(locator& values) {
  // The locator has no operation that looks and publishes at once.
  static auto first_use = std::mutex{};
  const auto guard = std::lock_guard{first_use};
  auto result = values.get<std::shared_ptr<alerts>>();
  if (!result) {
    result = std::make_shared<alerts>();
    values.put(result);
  }
  return result;
}

} // namespace troupe::parts
