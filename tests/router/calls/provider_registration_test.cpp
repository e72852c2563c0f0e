#include "router/calls/provider_registration.hpp"

#include <doctest/doctest.h>

namespace troupe::router {

TEST_CASE("provider_registration: without its rules, a provider is the last choice") {
  auto x = provider_registration{};
  CHECK_FALSE(x.is_due(false));
  x.stop_awaiting_rules();
  REQUIRE(x.is_due(false));
  CHECK(x.offer(registry::provider_entry{}, false).draining);
  CHECK_FALSE(x.is_draining());
  CHECK_FALSE(x.is_due(false));
  REQUIRE(x.is_due(true));
  CHECK_FALSE(x.offer(registry::provider_entry{}, true).draining);
  CHECK_FALSE(x.is_due(true));
  CHECK(x.drain().value_or(registry::provider_entry{}).draining);
  CHECK_FALSE(x.drain().has_value());
}

TEST_CASE("provider_registration: one that drains while it is held never registers") {
  auto x = provider_registration{};
  x.hold();
  CHECK_FALSE(x.is_due(true));
  CHECK_FALSE(x.drain().has_value());
  CHECK(x.resume());
  CHECK_FALSE(x.is_due(true));
}

} // namespace troupe::router
