#include "router/balance/app_balancer.hpp"
#include "router/balance/balancer.hpp"
#include "router/front/routes/rules.hpp"
#include "router/rules/call_settings.hpp"

#include <algorithm>
#include <array>
#include <string>
#include <string_view>

#include <doctest/doctest.h>

namespace troupe::router {
using namespace troupe::router::front;

namespace {

struct two_names {
  std::string_view for_calls;
  std::string_view in_routes;
};

constexpr auto balancers_with_two_names = std::array{
  two_names{"least_active", "least_connections"},
  two_names{"weighted_least_conn", "weighted_least_connections"},
  two_names{"shortest_response", "fair"}, two_names{"p2c", "two_choices"},
  two_names{"consistent_hash", "hash"}};

/// The strategy that a group shows after it has read `name`, or why it has refused it.
std::string strategy_named(std::string_view name) {
  const auto key = std::ranges::find(group_config::keys(), "strategy", &config_key::name);
  auto all = config_set{};
  const auto failure = key->read(all, name);
  return failure ? sentence_of(failure) : key->print(all);
}

TEST_CASE("balancer names: a group of servers accepts both, and shows that of routes") {
  for (const auto& x : balancers_with_two_names) {
    CHECK(strategy_named(x.for_calls) == std::string{x.in_routes});
    CHECK(strategy_named(x.in_routes) == std::string{x.in_routes});
  }
  CHECK(strategy_named("random") == "random");
  CHECK(strategy_named("psychic").starts_with("'psychic' is not one of round_robin "));
}

TEST_CASE("balancer names: calls accept both, unless an app has taken the name") {
  for (const auto& x : balancers_with_two_names) {
    const auto name = std::string{x.in_routes};
    CAPTURE(name);
    const auto found = find_balancer(name);
    REQUIRE(found);
    CHECK((*found == *find_balancer(x.for_calls)));
    auto changes = settings_changes{};
    CHECK_FALSE(changes.set("hello.Greeter", "balancer=" + name));
    CHECK(changes.text() == "hello.Greeter balancer=" + name + "\n");
  }
  CHECK_FALSE(find_balancer(""));
  // In this case, and last, because a balancer of an app stays until the process ends.
  add_balancer("fair", [](const auto&, std::uint64_t) { return std::size_t{0}; });
  CHECK((*find_balancer("fair") == *find_app_balancer("fair")));
  CHECK(strategy_named("shortest_response") == "fair");
}

} // namespace
} // namespace troupe::router
