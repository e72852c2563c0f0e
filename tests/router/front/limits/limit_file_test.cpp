#include "router/front/routes/front_file.hpp"

#include <chrono>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::router {
using namespace troupe::router::front;

namespace {

using namespace std::chrono_literals;

limit_rule limit_with(const std::string& keys) {
  const auto rules = front::parse_front_rules("[limits.a]\n" + keys, "f");
  REQUIRE_MESSAGE(rules, render(rules.error()));
  return rules->limits.at("a");
}

TEST_CASE("limit file: a rate has a count and a time, and is printed as it is read") {
  for (const std::string text : {"100/s", "5/min", "10/h", "500/d", "3/10 min"})
    CHECK(print_value(limit_with("rate = '" + text + "'").rate) == text);
  CHECK(limit_with("rate = ' 3 / 10min '").rate == limit_rate{3, 10min});
}

TEST_CASE("limit file: by default a limit counts by address, for the cluster") {
  CHECK(
    limit_with("rate = '5/min'")
    == limit_rule{request_key{}, {5, 1min}, 5, false, 100'000});
  CHECK(limit_with("rate = '30/min'").burst == 10);
  CHECK(limit_with("rate = '100/s'").burst == 20);
}

TEST_CASE("limit file: reads all keys") {
  CHECK(
    limit_with("rate = '1/s'\nkey = 'all'\nburst = 7\nscope = 'node'\nkeys_max = 500")
    == limit_rule{std::nullopt, {1, 1s}, 7, true, 500});
  CHECK(limit_with("rate = '1/s'\nkey = 'field X-Key'").key_text() == "header x-key");
}

TEST_CASE("limit file: a route inherits the limits of its site, or replaces them") {
  const auto rules = front::parse_front_rules(
    R"(limits = {a.rate = "1/s", b.rate = "1/s"}
       [[sites]]
       limits = "a"
       routes = [{prefix = "/1", text = ""}, {prefix = "/2", text = "", limits = ["b", "a"]},
                 {prefix = "/3", text = "", limits = []}])",
    "f");
  REQUIRE_MESSAGE(rules, render(rules.error()));
  auto lists = std::vector<std::vector<std::string>>{};
  for (const auto& x : rules->routes)
    lists.push_back(x.named_limits);
  CHECK(lists == decltype(lists){{"a"}, {"a"}, {"b", "a"}, {}});
}

TEST_CASE("limit file: a mistake is reported with its line") {
  const auto head = std::string{"[limits.a]\nrate = '1/d'\n"};
  const auto route = head + "[[routes]]\nprefix = '/'\ntext = ''\n";
  for (const auto& x : std::vector<std::pair<std::string, std::string>>{
         {"limits = 5", "f:1: write each limit as a table"},
         {"limits.a = '5/s'", "f:1: write a limit as a table"},
         {"[limits.'a b']\nrate = '1/s'", "f:1: the name of a limit"},
         {"[limits.a]\nkey = 'all'", "rate"},
         {"[limits.a]\nrate = 5", "f:2: write a rate with its time"},
         {"[limits.a]\nrate = '5'", "f:2: '5' is no rate"},
         {"[limits.a]\nrate = '1.5/s'", "f:2: '1.5/s' is no rate"},
         {"[limits.a]\nrate = '5/week'", "f:2: '5/week' is no rate"},
         {"[limits.a]\nrate = '0/s'", "the number must be from 1"},
         {"[limits.a]\nrate = '99999999999/s'", "the number must be from 1"},
         {"[limits.a]\nrate = '5/ms'", "the time must be from 1 s to 1 d"},
         {head + "key = 'cookie'", "f:3: 'cookie' is no key of a limit"},
         {head + "key = 'cookie a=b'", "f:3: no request can have"},
         {head + "burst = 0", "f:3: "},
         {head + "burst = 366", "f:3: "},
         {head + "scope = 'zone'", "f:3: scope is"},
         {head + "delay_after = 2", "f:3: "},
         {head + "status = 200", "f:3: "},
         {head + "key = '{clinet}'", "f:3: the key has the unknown name"},
         {head + "active_max = 1", "f:3: each node counts its own"},
         {"[limits.a]\nactive_max = 1\nscope = 'node'\nburst = 2", "rate"},
         {head + "brust = 1", "did you mean 'burst'"},
         {route + "limits = 'b'", "f:6: there is no limit 'b'"},
         {route + "limits = ['a', 'a']", "f:6: the limit 'a' is in the list twice"},
         {route + "limits = 5", "f:6: limits is the name"}}) {
    CAPTURE(x.first);
    const auto rules = front::parse_front_rules(x.first, "f");
    REQUIRE_FALSE(rules);
    const auto said = sentence_of(rules.error());
    CHECK_MESSAGE(said.find(x.second) != std::string::npos, said);
  }
}

} // namespace
} // namespace troupe::router
