#include "router/rules/rule_file.hpp"
#include "router/rules/rule_names.hpp"

#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::router {
namespace {

const auto named_rule = std::string{"[[rule]]\nname = 'a'\n"};

std::string warnings_about(const std::string& lines) {
  const auto rules = parse_rule_file(named_rule + lines, "a.toml");
  REQUIRE(rules);
  auto result = std::string{};
  for (const auto& x : unknown_names(
         *rules, {{"mall.Inventory", "n1", {"Stock", "Order"}, {"user"}, {"zone=west"}},
                  {"mall.Cart", "n1", {"Add"}, {}},
                  {"mall.Till:2", "n2", {"Pay"}, {}}}))
    result += x;
  return result;
}

} // namespace

TEST_CASE(
  "rule_names: what can never match is refused with its line, unless it is stored") {
  const auto cases = std::vector<std::pair<std::string, std::string>>{
    {"service = 'mall.Inventory '\ncallers = ['a']", "it has a blank"},
    {"service = 'mall.Inventory, mall.Cart'\ncallers = ['a']", "it is a list"},
    {"service = ''\ncallers = ['a']", "it is empty"},
    {"service = '/mall.Cart'\ncallers = ['a']", "cannot be a service"},
    {"service = 'mall.Cart\u200b'\ncallers = ['a']", "U+200B"},
    {"methods = ['Stock,Order']\ncallers = ['a']", "it is a list"},
    {"methods = ['Stock()']\ncallers = ['a']", "cannot be a method"},
    {"callers = ['a\uff0cb']", "U+FF0C"},
    {"callers = ['ask:iam.*']", "the service to ask"},
    {"condition = 'method=Stock\uff0cOrder => node=n1'", "U+FF0C"},
    {"condition = \"method='Stock' => node=n1\"", "the quotes of 'Stock'"},
    {"condition = '=> tag.zone=\u201cwest\u201d'", "U+201C"},
    {"condition = '=> tag.zone=a\u3001b'", "U+3001"},
    {"condition = 'method=Stock|Order =>'", "it is a list"},
    {"condition = 'request.count>=5 =>'", "a field of a request"},
    {"condition = 'host=10.0.0.0/33 =>'", "is no network"},
    {"condition = 'host=10.0.0/8 =>'", "is no network"},
    {"condition = '=> host=10.0.0.1:20880'", "without a port"},
    {"condition = 'request.user=100~1 =>'", "is no range"},
    {"condition = 'request.user=1.5~2 =>'", "is no range"},
    {"condition = '=> node=n1;n2'", "it is a list"},
    {"condition = '=> node=\"n1, n2\"'", "it is a list"},
    {"condition = 'host=\"10.0.0.1 \" =>'", "it has a blank"},
    {"condition = 'host=10.0.0.1|10.0.0.2 =>'", "it is a list"},
    {"callers = ['shop;mall']", "cannot be a caller"},
    {"instance = 'n1;n2'\ntag = 'lane'", "cannot be a node"},
    {"tag = ''", "cannot be a tag"},
    {"tag = 'lane=gray'", "cannot be a tag"},
    {"instance = 'n1,n2'\ntag = 'lane'", "cannot be a node"}};
  for (const auto& x : cases) {
    CAPTURE(x.first);
    const auto checked = parse_rule_file(named_rule + x.first, "a.toml");
    REQUIRE_FALSE(checked);
    const auto why = sentence_of(checked.error());
    CAPTURE(why);
    CHECK(why.starts_with("a.toml:3:"));
    CHECK(why.find(x.second) != std::string::npos);
    CHECK(parse_rule_file(named_rule + x.first, "a.toml", rule_syntax::first));
  }
}

TEST_CASE("rule_names: unusual texts that can match are accepted") {
  for (
    const std::string lines :
    {"service = 'eu/mall.Cart:1.0-rc+2'\ncallers = ['\u738b@login', '*']",
     "condition = \"request.user=o'brien,\u738b,auth0|7,a/b => tag.zone=\u4e0a\u6d77\"",
     "condition = 'request.user=\"a\uff0cb\",\"2~1\" => host=::1'"}) {
    CAPTURE(lines);
    CHECK(parse_rule_file(named_rule + lines, "a.toml"));
  }
}

TEST_CASE("rule_names: percent and attached need their kind of rule") {
  for (const std::string lines :
       {"tag = 'a'\npercent = 5", "condition = '=>'\nattached = 'a'",
        "condition = '=>'\npercent = 101", "condition = '=>'\npercent = 0.1"}) {
    CAPTURE(lines);
    CHECK_FALSE(parse_rule_file(named_rule + lines, "a.toml"));
  }
}

TEST_CASE("unknown_names: an attachment with capital letters gets a warning") {
  for (const std::string lines :
       {"condition = 'attached.Lane=a =>'", "condition = '=> tag.lane=$attached.Lane'",
        "tag = 'lane'\nattached = 'Lane'"}) {
    CAPTURE(lines);
    CHECK(warnings_about(lines).ends_with("the attachment 'Lane'; they have 'lane'"));
  }
  CHECK(warnings_about("condition = 'attached.lane=A => tag.Lane=$tag.Lane'").empty());
}

TEST_CASE("unknown_names: a name that no provider has gets a warning") {
  const auto head = std::string{"1:1: warning: rule 'a': "};
  CHECK(
    warnings_about("service = 'mall.inventory'\ncallers = ['shop']")
    == head
         + "no node provides the service 'mall.inventory'; did you mean 'mall.Inventory'?");
  CHECK(
    warnings_about("service = 'mall.Inv*'\nmethods = ['STOCK']\ncallers = ['shop']")
    == head + "its service has no method 'STOCK'; did you mean 'Stock'?");
  CHECK(
    warnings_about("condition = 'request.usr=1 =>'")
    == head + "its service has no routable field 'usr'; did you mean 'user'?");
  CHECK(warnings_about("service = 'mall.Till'\nmethods = ['Pay']\ncallers = ['shop']")
          .empty());
  CHECK(warnings_about("service = 'mall.Till'\ntag = 'lane'")
          .starts_with(head + "no node provides the service 'mall.Till'"));
  CHECK(warnings_about("methods = ['St*', 'troupe.keys']\ncallers = ['mall.Cart', 'ann']")
          .empty());
}

TEST_CASE("unknown_names: nodes, tags and callers in another letter case get a warning") {
  const auto cases = std::vector<std::pair<std::string, std::string>>{
    {"condition = '=> node=N1'", "on the node 'N1'; did you mean 'n1'?"},
    {"condition = '=> node!=N1'", "on the node 'N1'; did you mean 'n1'?"},
    {"condition = '=> node=faraway'", "on the node 'faraway'"},
    {"condition = '=> tag.Zone=west'", "the tag 'Zone'; did you mean 'zone'?"},
    {"condition = '=> tag.zone=West'", "the tag 'zone=West'; did you mean 'zone=west'?"},
    {"callers = ['Anonymous']", "did you mean 'anonymous'?"}};
  for (const auto& x : cases) {
    CAPTURE(x.first);
    CHECK(warnings_about(x.first).ends_with(x.second));
  }
  CHECK(
    warnings_about("condition = '=> node=n* & node!=n9 & tag.zone=east,west'").empty());
}

} // namespace troupe::router
