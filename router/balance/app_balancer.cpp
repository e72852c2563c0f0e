#include "router/balance/app_balancer.hpp"

#include "actors/base/assert.hpp"
#include "router/balance/algorithms.hpp"

#include <array>
#include <memory>
#include <mutex>
#include <utility>

namespace troupe::router {

namespace {

struct added_balancer {
  std::string name;
  std::shared_ptr<const app_balancer> pick;
};

/// Places are never freed, since nodes may still use them.
struct added_balancers {
  std::mutex mutex;
  std::array<added_balancer, app_balancers_max> all;
};

added_balancers& added() {
  static auto result = added_balancers{};
  return result;
}

std::shared_ptr<const app_balancer> balancer_at(std::size_t place) {
  const auto guard = std::scoped_lock{added().mutex};
  return added().all.at(place).pick;
}

/// Balancers are plain functions. So each place has a function of its own.
template <std::size_t Place>
std::optional<std::size_t> pick_at(const target_set& from, pick_request& x) {
  auto info = std::vector<target_info>{};
  auto indexes = std::vector<std::size_t>{};
  for (auto i = std::size_t{0}; i < from.size(); ++i)
    if (const auto& target = from[i]; x.draws(target)) {
      indexes.push_back(i);
      info.push_back(
        {target.name, target.weight, target.load->active(),
         target.load->response_time(x.now), target.load->failure_ratio(x.now)});
    }
  if (info.empty())
    return std::nullopt;
  const auto picked = (*balancer_at(Place))(info, x.key);
  return picked < indexes.size() ? indexes[picked] : pick_random(from, x);
}

template <std::size_t... Places>
constexpr auto functions_of(std::index_sequence<Places...> /*places*/) {
  return std::array<balancer, sizeof...(Places)>{pick_at<Places>...};
}

constexpr auto functions = functions_of(std::make_index_sequence<app_balancers_max>{});

} // namespace

void add_balancer(const std::string& name, app_balancer pick) {
  const auto guard = std::scoped_lock{added().mutex};
  for (auto& x : added().all)
    if (x.name.empty() || x.name == name) {
      x = {name, std::make_shared<const app_balancer>(std::move(pick))};
      return;
    }
  TROUPE_ASSERT(false && "an app has too many balancers");
}

std::optional<balancer> find_app_balancer(std::string_view name) {
  const auto guard = std::scoped_lock{added().mutex};
  for (auto i = std::size_t{0}; i < app_balancers_max; ++i)
    if (!name.empty() && added().all.at(i).name == name)
      return functions.at(i);
  return std::nullopt;
}

} // namespace troupe::router
