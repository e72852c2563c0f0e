#include "router/front/routes/front_file.hpp"

#include <chrono>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::apps {
using namespace troupe::router::front;

namespace {

using namespace std::chrono_literals;

TEST_CASE("front_file: groups and routes are read") {
  const auto rules = parse_front_rules(
    R"(
[groups.shop]
strategy = "least_connections"
connect_deadline = "1 s"
servers = [
  {address = "10.0.0.1:80", weight = 3, max_fails = 5, fail_timeout = "30 s"},
  {address = "[::1]:81", backup = true},
]

[[routes]]
host = "shop.example"
prefix = "/api/"
new_prefix = "/"
group = "shop"
request_fields = {"X-Api" = "1", "Cookie" = ""}

[[routes]]
regex = "\\.php$"
group = "shop"
response_fields = {"Server" = ""}
)",
    "routes.toml");
  REQUIRE(rules);
  const auto& group = rules->groups.at("shop");
  CHECK(group.strategy == router::front::group_strategy::least_connections);
  CHECK(group.connect_deadline == 1s);
  CHECK(group.read_deadline == 60s);
  REQUIRE(group.servers.size() == 2);
  CHECK(group.servers[0].address == actors::address{"10.0.0.1", 80});
  CHECK(group.servers[0].weight == 3);
  CHECK(group.servers[0].max_fails == 5);
  CHECK(group.servers[0].fail_timeout == 30s);
  CHECK(group.servers[1].backup);
  REQUIRE(rules->routes.size() == 2);
  const auto& first = rules->routes[0];
  CHECK(first.host == "shop.example");
  CHECK(first.location == "/api/");
  CHECK(first.new_prefix == "/");
  REQUIRE(first.request_fields.size() == 2);
  CHECK(first.request_fields[1].name == "x-api");
  CHECK(rules->routes[1].how == router::front::route::match::regex);
  CHECK(rules->routes[1].response_fields.size() == 1);
}

TEST_CASE("front_file: routes can do without a group") {
  const auto rules = parse_front_rules(
    R"(
[[routes]]
prefix = "/files/"
directory = "/srv"
rate_max = 5
active_max = 2
[[routes]]
prefix = "/"
redirect = "https://{host}{target}"
redirect_status = 308
[error_pages]
502 = "<p>soon</p>"
)",
    "routes.toml");
  REQUIRE(rules);
  CHECK(rules->routes[0].directory == "/srv");
  CHECK(rules->routes[0].limits.rate_max == 5);
  CHECK(rules->routes[0].limits.active_max == 2);
  CHECK(rules->routes[1].redirect_status == 308);
  CHECK(rules->error_pages.at(502).html == "<p>soon</p>");
}

TEST_CASE("front_file: routes can lead to services, and servers can register") {
  const auto rules = parse_front_rules(
    R"(
[groups.shop]
registered = {slow_start = "10 s"}
[[routes]]
prefix = "/cart/"
service = "shop.Cart"
attached_fields = ["Authorization"]
body_max = "64 KiB"
[[routes]]
exact = "/pay"
service = "shop.Bank"
method = "Pay"
)",
    "routes.toml");
  REQUIRE(rules);
  const auto& group = rules->groups.at("shop");
  CHECK(group.servers.empty());
  REQUIRE(group.registered);
  CHECK(group.registered->slow_start == 10s);
  CHECK(group.registered->may_be_unknown);
  CHECK(rules->routes[0].service == "shop.Cart");
  CHECK(rules->routes[0].attached_fields == std::vector<std::string>{"authorization"});
  CHECK(rules->routes[0].body_bytes_max() == 65'536);
  CHECK(rules->routes[1].method == "Pay");
  CHECK(rules->routes[1].body_bytes_max() == 1'048'576);
}

TEST_CASE("front_file: mistakes are named with their line") {
  const auto group = std::string{"[groups.a]\nservers = [{address = \"b:1\"}]\n"};
  for (
    const auto& [given_text, message] :
    std::vector<std::pair<std::string, std::string_view>>{
      {"[groups.a]\nservers = []", "f:1: a group needs servers"},
      {"[groups.a]\nserver = []", "f:2: unknown key server; did you mean servers?"},
      {"[groups.a]\nservers = [{address = \"b:c\"}]", "f:2: "},
      {"[groups.a]\nservers = [{weight = 1}]", "f:2: a server needs an address"},
      {"[groups.a]\nservers = [{address = \"b:1\", weight = 0}]", "f:2: server.weight"},
      {"[groups.a]\nstrategy = 1", "f:2: strategy must be a string in quotes"},
      {group + "[[routes]]\ngroup = \"a\"", "f:3: a route needs one of prefix"},
      {group + "[[routes]]\nprefix = \"/\"\ngroup = \"b\"", "f:3: there is no group 'b'"},
      {group + "[[routes]]\nprefix = \"x\"\ngroup = \"a\"", "f:3: a location begins"},
      {group + "[[routes]]\nexact = \"/\"\nnew_prefix = \"/\"\ngroup = \"a\"",
       "f:3: new_prefix needs"},
      {group + "[[routes]]\nprefixx = \"/\"", "f:4: unknown key prefixx; did you mean"},
      {"[[routes]]\nprefix = \"/\"", "f:1: a route needs one of group"},
      {"[error_pages]\n200 = \"x\"", "f:2: the name of an error page"},
      {"[groups.a]\nregistered = {address = \"b:1\"}", "f:2: registered servers tell"},
      {"[[routes]]\nexact = \"/\"\nservice = \"a\"", "f:1: a service needs a method"},
      {"[[routes]]\nprefix = \"/a\"\nservice = \"a\"", "f:1: a service needs a method"},
      {"[[routes]]\nprefix = \"/\"\nservice = \"a\"\nrequest_fields = {a = \"b\"}",
       "f:1: request_fields, new_prefix"},
      {"[[routes]]\nprefix = \"/\"\nservice = \"a\"\nattached_fields = [\"X-Real-IP\"]",
       "f:1: any client could send x-real-ip"},
      {"[[routes]]\nprefix = \"/\"\nservice = \"a b\"", "f:1: 'a b' is not a service"},
      {"[[routes]]\nprefix = \"/\"\nredirect = \"a\"\nmethod = \"b\"",
       "f:1: method and attached_fields need"},
      {"[route]", "f:1: unknown key route; did you mean routes?"},
      {"x =", "f:1: "}}) {
    const auto& text = given_text;
    CAPTURE(text);
    const auto rules = parse_front_rules(text, "f");
    REQUIRE_FALSE(rules);
    CAPTURE(render(rules.error()));
    CHECK(sentence_of(rules.error()).starts_with(message));
  }
}

} // namespace
} // namespace troupe::apps
