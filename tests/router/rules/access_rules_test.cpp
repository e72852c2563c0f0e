#include "router/rules/rule.hpp"

#include <string>
#include <vector>

#include <doctest/doctest.h>

using namespace troupe;
using namespace troupe::router;

namespace {

routing_rule
admit(std::vector<std::string> callers, std::vector<std::string> methods = {}) {
  return {
    .name = "only some", .what = access_rule{std::move(callers), std::move(methods)}};
}

} // namespace

TEST_CASE("access rules: without one for a method, all may call it") {
  CHECK_FALSE(check_access({}, "Greet", ""));
  CHECK_FALSE(check_access({admit({"hello.Lobby"}, {"Set*"})}, "Greet", ""));
}

TEST_CASE("access rules: one of those for a method must name the caller") {
  const auto rules
    = std::vector{admit({"hello.Lobby"}), admit({"shop.*", "anonymous"}, {"Get"})};
  CHECK_FALSE(check_access(rules, "Greet", "hello.Lobby"));
  CHECK(check_access(rules, "Greet", "shop.Desk") == ec::unauthorized);
  CHECK_FALSE(check_access(rules, "Get", "shop.Desk"));
  CHECK_FALSE(check_access(rules, "Get", ""));
  CHECK(
    render(check_access(rules, "Greet", ""))
    == "unauthorized: the rule 'only some' does not allow anonymous to call Greet");
}

TEST_CASE("access rules: patterns for services and keys do not admit users of tokens") {
  const auto rules = std::vector{admit({"shop.*", "*Lobby", "ann@login"})};
  CHECK_FALSE(check_access(rules, "Get", "ann@login"));
  for (const auto* name : {"shop.Desk@login", "my.Lobby@login", "ann@login@other", "ann"})
    CHECK(check_access(rules, "Get", name) == ec::unauthorized);
  CHECK_FALSE(check_access({admit({"*"})}, "Get", "ann@login"));
}

TEST_CASE("access rules: authorizers are named only for the methods of their rules") {
  const auto rules = std::vector{
    admit({"shop", "ask:iam.Access"}, {"Set*"}), admit({"ask:iam.Access", "ask:b"})};
  CHECK(authorizers_of(rules, "Set") == std::vector<std::string>{"iam.Access", "b"});
  CHECK(authorizers_of({rules[0]}, "Get").empty());
  CHECK(check_access(rules, "Get", "ask:b") == ec::unauthorized);
}

TEST_CASE("access rules: those that name a built-in method replace the others for it") {
  auto rules = std::vector{admit({"shop", "ask:a"}), admit({"desk"}, {"*"})};
  CHECK_FALSE(check_access(rules, "troupe.keys", "shop"));
  rules.push_back(admit({"report", "ask:b"}, {"troupe.keys", "Get"}));
  CHECK_FALSE(check_access(rules, "troupe.keys", "report"));
  CHECK(check_access(rules, "troupe.keys", "shop") == ec::unauthorized);
  CHECK(check_access(rules, "troupe.keys", "desk") == ec::unauthorized);
  CHECK(authorizers_of(rules, "troupe.keys") == std::vector<std::string>{"b"});
  CHECK_FALSE(check_access(rules, "Get", "shop"));
}

TEST_CASE("access rules: they are taken from the rules that choose providers") {
  auto all = std::vector{
    admit({"a"}), routing_rule{.name = "lane", .what = tag_rule{"lane"}}, admit({"b"})};
  CHECK(take_access_rules(all).size() == 2);
  REQUIRE(all.size() == 1);
  CHECK(all[0].name == "lane");
}

TEST_CASE("access rules: groups and versions inherit them, unless they have their own") {
  const auto rule
    = [](std::string service, std::string caller, std::vector<std::string> methods = {}) {
        auto result = admit({std::move(caller)}, std::move(methods));
        result.service = std::move(service);
        return result;
      };
  auto all = std::vector{rule("shop.Cart", "ann")};
  const auto admits
    = [&all](const char* service, const char* method, const char* caller) {
        return !check_access(rules_for(service, all), method, caller);
      };
  for (const auto* service :
       {"shop.Cart", "shop.Cart:2", "eu/shop.Cart", "eu/shop.Cart:2"}) {
    CHECK(admits(service, "Add", "ann"));
    CHECK_FALSE(admits(service, "Add", "bob"));
  }
  CHECK(admits("shop.Carts:2", "Add", "bob"));

  all.push_back(rule("*", "root"));
  all.push_back(rule("shop.Cart:2", "bob", {"Add"}));
  CHECK(admits("shop.Cart:2", "Add", "bob"));
  CHECK(admits("shop.Cart:2", "Clear", "ann"));
  CHECK_FALSE(admits("shop.Cart:2", "Clear", "bob"));

  all.back() = rule("shop.Cart:2", "bob");
  CHECK_FALSE(admits("shop.Cart:2", "Add", "ann"));
  CHECK_FALSE(admits("shop.Cart", "Add", "bob"));

  all = {rule("shop.Cart:2", "bob"), rule("us/shop.Cart", "ann")};
  CHECK_FALSE(admits("eu/shop.Cart:2", "Add", "ann"));
  CHECK_FALSE(admits("us/shop.Cart:3", "Add", "bob"));
  CHECK(admits("shop.Cart:3", "Add", "bob"));
}
