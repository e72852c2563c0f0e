/// Route tables for the tests of choices.
#pragma once

#include "router/balance/target_group.hpp"
#include "router/rules/choose.hpp"

#include <chrono>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::router::testing {

/// A rule with a condition.
inline routing_rule
rule_of(std::string name, const std::string& text, std::int32_t priority = 0) {
  auto parsed = parse_condition(text);
  REQUIRE(parsed);
  return {.name = std::move(name), .priority = priority, .what = std::move(*parsed)};
}

struct choice_fixture {
  static constexpr auto start = time_point{std::chrono::hours{1}};

  void provide(std::string node, std::string host, decltype(call_side::tags) tags = {}) {
    info.providers.push_back({node, {node, std::move(host), {}, std::move(tags)}});
  }

  /// Publishes a table of what is in `info`.
  void publish() {
    auto members = std::vector<load_pool<std::string>::member>{};
    for (const auto& x : info.providers)
      members.push_back({x.name});
    loads = pool.members_are(members);
    for (auto i = std::size_t{0}; i < loads.size(); ++i)
      info.providers[i].load = loads[i];
    info.retries = retries;
    table = std::make_shared<const choice_table>(info);
  }

  choice choose(const call_info& call) {
    return router::choose(table, call, caller, start, random);
  }

  /// The sorted names of the providers that get calls.
  std::string chosen(const call_info& call) {
    auto result = std::vector<bool>(info.providers.size());
    for (auto i = 0; i < 200; ++i)
      if (const auto x = choose(call); x.result == choice_result::chosen)
        result[x.provider] = true;
    auto names = std::string{};
    for (auto i = std::size_t{0}; i < result.size(); ++i)
      if (result[i])
        names += (names.empty() ? "" : " ") + info.providers[i].name;
    return names;
  }

  route_info info{.service = "hello.Greeter"};
  std::shared_ptr<target_group> group
    = std::make_shared<target_group>(balance_config{}, health_config{});
  load_pool<std::string> pool{group};
  std::vector<std::shared_ptr<target_load>> loads;
  std::shared_ptr<retry_budget> retries
    = std::make_shared<retry_budget>(retry_budget_config{});
  std::shared_ptr<const choice_table> table;
  caller_routes caller{{"n1", "10.1.0.1", "hello.Lobby", {{"zone", "east"}}}};
  random_source random{1};
};

} // namespace troupe::router::testing
