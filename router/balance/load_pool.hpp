/// Keeps what was measured about targets when their list changes.
#pragma once

#include "actors/base/containers.hpp"
#include "router/balance/target_group.hpp"

#include <map>
#include <memory>
#include <utility>
#include <vector>

namespace troupe::router {

/// `Key` identifies a target until it restarts. Afterwards it has another key.
template <class Key>
class load_pool {
public:
  /// @pre `group` is not null, and no other pool's.
  explicit load_pool(std::shared_ptr<target_group> group) : group_{std::move(group)} {}

  struct member {
    Key key;
    ramp warm_up{};
  };

  /// Returns the load of each member, in their order. Loads of former members are dropped.
  [[nodiscard]] std::vector<std::shared_ptr<target_load>>
  members_are(const std::vector<member>& members) {
    auto result = std::vector<std::shared_ptr<target_load>>{};
    auto next = std::map<Key, std::shared_ptr<target_load>>{};
    for (const auto& x : members) {
      const auto* known = find_or_null(loads_, x.key);
      result.push_back(
        known != nullptr ? *known : std::make_shared<target_load>(group_, x.warm_up));
      next.emplace(x.key, result.back());
    }
    loads_ = std::move(next);
    group_->members_are({result.begin(), result.end()});
    return result;
  }

private:
  std::shared_ptr<target_group> group_;
  std::map<Key, std::shared_ptr<target_load>> loads_;
};

} // namespace troupe::router
