#include "router/rules/choice_table.hpp"

#include "actors/base/assert.hpp"

#include <algorithm>
#include <utility>

namespace troupe::router {

namespace {

// Only scripts and many rules on fields of requests lead to more.
constexpr auto lists_max = std::size_t{1'000};

} // namespace

choice_table::choice_table(route_info info) : info_{std::move(info)} {
  TROUPE_ASSERT(info_.retries && find_balancer(info_.settings.all.balancer));
  for (const auto& [method, of_method] : info_.settings.methods)
    TROUPE_ASSERT(find_balancer(of_method.balancer));
  info_.rules = rules_for(info_.service, std::move(info_.rules));
  access_ = take_access_rules(info_.rules);
  trims_replies_ = std::ranges::all_of(info_.providers, &route_provider::trims_replies);
}

std::shared_ptr<const target_list>
choice_table::targets(const std::vector<bool>& kept) const {
  const auto guard = std::scoped_lock{mutex_};
  if (const auto* known = find_or_null(lists_, kept))
    return *known;
  auto chosen = std::vector<target>{};
  for (auto i = std::size_t{0}; i < kept.size(); ++i)
    if (kept[i]) {
      const auto& x = info_.providers[i];
      chosen.push_back({x.name, i, x.weight, x.last_resort, x.load});
    }
  if (lists_.size() >= lists_max)
    lists_.clear();
  return lists_[kept] = std::make_shared<const target_list>(chosen, info_.balancing);
}

} // namespace troupe::router
