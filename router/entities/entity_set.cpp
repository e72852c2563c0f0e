#include "router/entities/entity_set.hpp"

#include <utility>

namespace troupe::router {

activation& entity_set::at(const std::string& key, time_point now) {
  auto found = all_.find(key);
  if (found == all_.end()) {
    const auto age = by_age_.insert(by_age_.end(), key);
    found = all_.emplace(key, entry{activation{{service_, key}, *config_}, now, 0, age})
              .first;
    changed(key);
  }
  auto& x = found->second;
  x.used = now;
  by_age_.splice(by_age_.end(), by_age_, x.age);
  return x.what;
}

activation* entity_set::find(const std::string& key) {
  const auto found = all_.find(key);
  return found == all_.end() ? nullptr : &found->second.what;
}

void entity_set::changed(const std::string& key) {
  auto& x = all_.at(key);
  bytes_ -= x.bytes;
  x.bytes = x.what.bytes();
  bytes_ += x.bytes;
}

std::vector<entity_set::status>
entity_set::list(const std::string& key, std::size_t count_max) const {
  auto result = std::vector<status>{};
  const auto add = [&](const std::string& name, const activation& x) {
    result.push_back({name, x.version(), x.calls_count(), x.last_exception()});
  };
  if (!key.empty()) {
    if (const auto found = all_.find(key); found != all_.end())
      add(key, found->second.what);
    return result;
  }
  for (const auto busy : {true, false})
    for (const auto& [name, x] : all_)
      if ((x.what.calls_count() > 0) == busy && result.size() < count_max)
        add(name, x.what);
  return result;
}

std::vector<std::string> entity_set::passivate(time_point now) {
  auto result = std::vector<std::string>{};
  for (auto i = by_age_.begin(); i != by_age_.end();) {
    const auto found = all_.find(*i);
    const auto& x = found->second;
    if (now - x.used < config_->idle_after && bytes_ <= config_->bytes_max.bytes)
      break;
    if (!x.what.idle(now)) {
      ++i;
      continue;
    }
    bytes_ -= x.bytes;
    result.push_back(std::move(*i));
    i = by_age_.erase(i);
    all_.erase(found);
  }
  return result;
}

} // namespace troupe::router
