/// Targets for the tests of balancers.
#pragma once

#include "router/balance/balancer.hpp"
#include "router/balance/target_group.hpp"

#include <chrono>
#include <cstddef>
#include <memory>
#include <string>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::router::testing {

inline constexpr auto start = time_point{std::chrono::hours{1}};

/// The names of all balancers.
inline const auto all_balancers = std::vector<std::string>{
  "random", "round_robin",    "least_active", "weighted_least_conn", "shortest_response",
  "p2c",    "consistent_hash"};

/// A group of targets named a, b, c, ... with the given weights.
struct balance_fixture {
  explicit balance_fixture(
    const std::vector<std::uint32_t>& weights, balance_config config = {},
    health_config health = {}, ramp warm_up_of_last = {})
      : group{std::make_shared<target_group>(config, health)} {
    auto members = std::vector<load_pool<std::size_t>::member>{};
    for (auto i = std::size_t{0}; i < weights.size(); ++i)
      members.push_back({i, i + 1 == weights.size() ? warm_up_of_last : ramp{}});
    loads = load_pool<std::size_t>{group}.members_are(members);
    for (auto i = std::size_t{0}; i < weights.size(); ++i)
      targets.push_back({name_of(i), i, weights[i], false, loads[i]});
    list = std::make_unique<target_list>(targets, config);
  }

  static std::string name_of(std::size_t i) {
    return i < 26 ? std::string(1, static_cast<char>('a' + i)) : "t" + std::to_string(i);
  }

  picked_target pick(const std::string& how, time_point now, std::uint64_t key) {
    const auto found = find_balancer(how);
    REQUIRE(found);
    return pick(*found, now, key);
  }
  picked_target
  pick(balancer how, time_point now, std::uint64_t key, std::string_view near = {}) {
    const auto picked = pick_target(
      how, *list,
      {.now = now, .random = random, .memory = memory, .key = key, .near = near});
    REQUIRE(picked);
    return *picked;
  }

  /// The names of the targets for `count` requests that are answered at once.
  std::string picks(const std::string& how, int count, time_point now = start) {
    auto result = std::string{};
    for (auto i = 0; i < count; ++i)
      result += pick(how, now, random()).which->name;
    return result;
  }

  std::shared_ptr<target_group> group;
  std::vector<std::shared_ptr<target_load>> loads;
  std::vector<target> targets;
  std::unique_ptr<target_list> list;
  balance_memory memory;
  random_source random{1};
};

} // namespace troupe::router::testing
