#include "router/front/routes/registration.hpp"

#include <string>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::router {
using namespace troupe::router::front;

namespace {

TEST_CASE("registration: a list of servers is read as it is written") {
  auto all = std::vector<registration>{};
  REQUIRE_FALSE(troupe::read_value("shop=10.0.0.1:80, a=b=[::1]:81", all));
  CHECK(
    all == std::vector<registration>{{"shop", {"10.0.0.1", 80}}, {"a=b", {"::1", 81}}});
  CHECK(troupe::print_value(all) == "shop=10.0.0.1:80,a=b=[::1]:81");
  for (const auto* const wrong :
       {"", "shop", "shop=", "=10.0.0.1:80", "10.0.0.1:80", "shop=10.0.0.1",
        "shop=a:0"}) {
    CAPTURE(wrong);
    auto one = registration{};
    CHECK(read_value(wrong, one));
  }
}

TEST_CASE("registration: servers join the groups that accept them") {
  auto rules = front::rules{};
  auto& open = rules.groups["open"];
  open.servers = {{.address = {"a", 1}, .weight = 5}};
  open.registered = server_config{.address = {}, .weight = 2, .may_be_unknown = true};
  rules.groups["closed"].servers = {{.address = {"a", 1}}};
  const auto refused = add_registered(
    {{"open", {"a", 1}}, {"open", {"b", 1}}, {"closed", {"b", 1}}, {"none", {"b", 1}}},
    rules);
  CHECK(refused == std::vector<registration>{{"closed", {"b", 1}}, {"none", {"b", 1}}});
  REQUIRE(open.servers.size() == 2);
  CHECK(open.servers[0].weight == 5); // The rules know better.
  CHECK(open.servers[1].address == actors::address{"b", 1});
  CHECK(open.servers[1].weight == 2);
  CHECK(open.servers[1].may_be_unknown);
  CHECK(rules.groups["closed"].servers.size() == 1);
  CHECK(rules.groups.size() == 2);
}

} // namespace
} // namespace troupe::router
