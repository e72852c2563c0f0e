/// Lets apps add load-balancing algorithms, which settings select by name like the built-in ones.
#pragma once

#include "actors/base/time.hpp"
#include "router/balance/balancer.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::router {

/// A server or service instance that can get the request.
struct target_info {
  std::string name;
  std::uint32_t weight = 0;
  std::uint32_t active = 0; ///< Requests in progress, of all callers on this node.
  duration response_time{}; ///< The average.
  double failure_ratio = 0; ///< From 0 to 1.
};

/// Returns the index in `from` of the target for one request. An index out of range means a random
/// target. Called from several threads at once. `from` has only usable targets, and is never empty.
/// @param key The hash of the request's key; a random number if it has none.
using app_balancer
  = std::function<std::size_t(const std::vector<target_info>& from, std::uint64_t key)>;

/// Lets settings use `pick` by this name. Replaces an app's balancer with the same name.
/// Thread-safe, but nodes that run already may still use the former one.
/// @pre `name` is no built-in name (an alias is fine); at most `app_balancers_max` are added.
void add_balancer(const std::string& name, app_balancer pick);

inline constexpr auto app_balancers_max = std::size_t{16};

/// Returns the balancer that `add_balancer` has registered under `name`, or none.
[[nodiscard]] std::optional<balancer> find_app_balancer(std::string_view name);

} // namespace troupe::router
