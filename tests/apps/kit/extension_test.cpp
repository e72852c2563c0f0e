#include "apps/kit/app_services.hpp"
#include "router/balance/balancer.hpp"
#include "router/rules/app_functions.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include <doctest/doctest.h>
#include <troupe/app.hpp>

namespace troupe {

TEST_CASE("extension: settings find the balancers and filters of an app") {
  auto app = troupe::app{"hello"};
  app
    .balancer(
      "always_first",
      [](const std::vector<provider_facts>&, std::uint64_t) { return std::size_t{0}; })
    .filter("tenants", [](const incoming_call& x) -> std::optional<failure> {
      if (x.attachments.at("tenant") == "a") // Throws if there is none.
        return std::nullopt;
      return failure{"unknown_tenant", "who is this?"};
    });
  static_cast<void>(apps::services_of(app));
  CHECK(router::find_balancer("always_first"));
  const auto filter = router::find_filter("tenants");
  REQUIRE(filter);
  const auto check = [&](const std::map<std::string, std::string, std::less<>>& x) {
    return (*filter)({"hello.Greeter", "Greet", "", "n1", x});
  };
  CHECK_FALSE(check({{"tenant", "a"}}));
  CHECK(subject_of(check({{"tenant", "b"}})) == "unknown_tenant");
  CHECK(check({}) == ec::internal);
}

TEST_CASE("extension: settings and rules find the cluster modes and rules of an app") {
  auto app = troupe::app{"hello"};
  app
    .cluster(
      "patient",
      [](const failed_attempt& x) {
        return x.code == code::busy ? next_step::retry : next_step::fail;
      })
    .rule(
      "pool",
      [](const routed_call& x, const call_end& provider, const std::string& argument) {
        return x.fields.at("size") == argument && provider.tags.at("pool") == argument;
      });
  static_cast<void>(apps::services_of(app));
  const auto mode = router::find_app_mode("patient");
  REQUIRE(mode);
  CHECK((*mode)({fail(ec::busy, "full"), 1, false, false}) == router::next_step::retry);
  CHECK((*mode)({fail(ec::internal, "?"), 1, false, false}) == router::next_step::fail);
  const auto fields = std::vector<router::request_field>{{"size", "large"}};
  const auto kept = router::run_app_rule(
    {"pool", "large"}, {.method = "Buy", .fields = fields}, {},
    {{.name = "n1", .who = {"n1", "", "", {{"pool", "large"}}}},
     {.name = "n2", .who = {"n2", "", "", {}}}}); // Throws, because it has no such tag.
  REQUIRE(kept);
  CHECK(*kept == std::vector{true, false});
}

} // namespace troupe
