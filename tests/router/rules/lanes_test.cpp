/// Rules on attachments, networks, ranges and shares.
#include "router/balance/algorithms.hpp"
#include "router/rules/rule_check.hpp"
#include "tests/router/rules/choice_fixture.hpp"

#include <cstdint>
#include <cstdlib>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::router::testing {
namespace {

struct lanes_fixture : choice_fixture {
  lanes_fixture() {
    provide("n1", "10.1.0.1", {{"zone", "east"}});
    provide("n2", "10.2.0.2");
    provide("n3", "fd00::3", {{"lane", "gray"}});
    provide("n4", "db.example", {{"lane", "blue"}});
  }

  void use(std::vector<routing_rule> rules) {
    info.rules = std::move(rules);
    publish();
  }

  std::string chosen_with(const attached_texts& attached) {
    return chosen({.method = "Greet", .attached = &attached});
  }

  std::string explained_with(const attached_texts& attached) {
    return explain(
      table, {.method = "Greet", .attached = &attached}, caller.who(), start, random);
  }

  /// By provider; "none" for calls without one.
  std::map<std::string, int> counts_of(int calls, const call_info& call = {"Greet"}) {
    auto result = std::map<std::string, int>{};
    for (auto i = 0; i < calls; ++i) {
      const auto x = choose(call);
      ++result
        [x.result == choice_result::chosen ? info.providers[x.provider].name : "none"];
    }
    return result;
  }
};

routing_rule
share_of(const std::string& name, const std::string& text, std::uint32_t percent) {
  auto result = rule_of(name, text);
  result.percent = percent;
  return result;
}

routing_rule attached_lanes() {
  return {.name = "lanes", .what = tag_rule{"lane", "way"}};
}

bool mentions(const std::string& text, const std::string& part) {
  return text.find(part) != std::string::npos;
}

bool term_holds(const std::string& term, const std::string& actual) {
  return std::get<condition>(rule_of("a", term + " =>").what)
    .when.at(0)
    .holds(actual, {});
}

} // namespace

TEST_CASE("condition: a network matches its addresses") {
  CHECK(term_holds("host=127.0.0.0/8", "127.255.0.1"));
  CHECK(!term_holds("host=127.0.0.0/8", "128.0.0.1"));
  CHECK(term_holds("host=10.1.2.3/23", "10.1.3.255"));
  CHECK(!term_holds("host=10.1.2.3/23", "10.1.4.0"));
  CHECK(term_holds("host=10.0.0.0/8", "::ffff:10.0.0.1"));
  CHECK(term_holds("host=fd00::/8", "fdff:0:0::1"));
  CHECK(!term_holds("host=fd00::/8", "fe80::1"));
  CHECK(!term_holds("host=0.0.0.0/0", "fd00::1"));
  CHECK(!term_holds("host=0.0.0.0/0", "db.example"));
  CHECK(term_holds("attached.client_address!=10.0.0.0/8", "11.0.0.1"));
  CHECK(!term_holds(R"(host="10.0.0.0/8")", "10.0.0.1"));
}

TEST_CASE("condition: a range matches its whole numbers") {
  for (const auto* inside : {"1", "50", "100", "007"})
    CHECK(term_holds("request.user=1~100", inside));
  for (const auto* outside : {"0", "101", "-5", "5x", "1.5", "", "99999999999999999999"})
    CHECK(!term_holds("request.user=1~100", outside));
  CHECK(term_holds("request.user=100~", "9000000000"));
  CHECK(term_holds("request.user=~-1", "-7"));
  CHECK(term_holds("request.user=~ann", "~ann"));
}

TEST_CASE_FIXTURE(lanes_fixture, "choose: networks select providers") {
  use({rule_of("near", "host=10.1.0.0/16 => host=10.2.0.0/16,fd00::/8")});
  CHECK(chosen({"Greet"}) == "n2 n3");
  use({rule_of("far", "host=10.9.0.0/16 => node=n1")});
  CHECK(chosen({"Greet"}) == "n1 n2 n3 n4");
  CHECK(mentions(explained_with({}), "host=10.9.0.0/16 is false (it is 10.1.0.1)"));
}

TEST_CASE_FIXTURE(lanes_fixture, "choose: the left side reads attachments") {
  use({rule_of("few", "attached.user=1~100,vip-* => node=n2")});
  CHECK(chosen_with({{"user", "50"}}) == "n2");
  CHECK(chosen_with({{"user", "vip-1"}}) == "n2");
  CHECK(chosen_with({{"user", "500"}}) == "n1 n2 n3 n4");
  CHECK(chosen({"Greet"}) == "n1 n2 n3 n4");
  CHECK(mentions(explained_with({}), "is false (it is absent)"));
  CHECK(mentions(explained_with({{"user", "50"}}), "attached   user=50"));
}

TEST_CASE_FIXTURE(lanes_fixture, "choose: the right side compares with an attachment") {
  use({rule_of("same", "=> tag.lane=$attached.way")});
  for (auto round = 0; round < 2; ++round) {
    CHECK(chosen_with({{"way", "gray"}}) == "n3");
    CHECK(chosen_with({{"way", "blue"}}) == "n4");
    CHECK(chosen_with({{"way", "red"}}) == "n1 n2 n3 n4");
  }
}

TEST_CASE_FIXTURE(lanes_fixture, "choose: a script reads attachments") {
  use({{.name = "lua", .what = script_rule{"return provider.node == call.attached.to"}}});
  CHECK(chosen_with({{"to", "n4"}}) == "n4");
}

TEST_CASE_FIXTURE(lanes_fixture, "choose: an attached tag selects the lane") {
  use({rule_of("zone", "=> tag.zone=east", 5), attached_lanes()});
  caller = caller_routes{{"n3", "", "", {{"lane", "gray"}}}};
  CHECK(chosen_with({{"way", "gray"}}) == "n3");
  CHECK(chosen_with({{"way", "red"}}) == "n1");
  CHECK(chosen_with({}) == "n1");
  CHECK(mentions(explained_with({{"way", "gray"}}), "is for providers with lane=gray"));
  info.rules[1].force = true;
  publish();
  CHECK(chosen_with({{"way", "red"}}).empty());
}

TEST_CASE_FIXTURE(lanes_fixture, "choose: a call never enters another lane") {
  info.providers[2].weight = 0;
  use({attached_lanes()});
  CHECK(chosen_with({{"way", "gray"}}) == "n1 n2");
  info.providers[0].weight = 0;
  info.providers[1].weight = 0;
  publish();
  CHECK(chosen_with({{"way", "gray"}}).empty());
  CHECK(chosen_with({}).empty());
  info.providers.erase(info.providers.begin(), info.providers.begin() + 2);
  publish();
  CHECK(choose({"Greet"}).result == choice_result::no_provider); // So it waits.
}

TEST_CASE_FIXTURE(
  lanes_fixture, "choose: shares add up, and other calls avoid their groups") {
  use({share_of("a", "=> tag.lane=gray", 10), share_of("b", "=> tag.lane=blue", 25)});
  auto counts = counts_of(1'000);
  CHECK(std::abs(counts["n3"] - 100) <= 4);
  CHECK(std::abs(counts["n4"] - 250) <= 4);
  CHECK(mentions(explained_with({}), "a: 10 % of the calls go to n3, and this one is"));
  CHECK(choose_all(table, {"Greet"}, caller, start).size() == 4);
  use({share_of("a", "=> tag.lane=gray", 0)});
  CHECK(chosen({"Greet"}) == "n1 n2 n4");
  use({share_of("a", "=> tag.lane=gray", 100)});
  CHECK(chosen({"Greet"}) == "n3");
  use({share_of("a", "method=Other => tag.lane=gray", 100)});
  CHECK(chosen({"Greet"}) == "n1 n2 n3 n4");
  use({share_of("shed", "=>", 30)});
  CHECK(std::abs(counts_of(1'000)["none"] - 300) <= 4);
}

TEST_CASE_FIXTURE(lanes_fixture, "choose: the repeats of a call stay in their share") {
  use({share_of("a", "=> tag.lane=gray", 10)});
  auto gray_count = 0;
  for (auto key = std::uint64_t{0}; key < 2'000; ++key) {
    const auto counts
      = counts_of(3, {.method = "Greet", .key = key, .how = pick_rendezvous});
    REQUIRE(counts.size() == 1);
    gray_count += counts.contains("n3") ? 1 : 0;
  }
  CHECK(std::abs(gray_count - 200) <= 40);
}

TEST_CASE("rule_check: it knows shares, networks and ranges") {
  const auto a = share_of("a", "=> node=n1", 90);
  CHECK(check_rules({a, share_of("b", "=> node=n2", 10)}).empty());
  CHECK(check_rules({a, share_of("b", "=> node=n2", 11)}).size() == 1);
  CHECK(check_rules({share_of("shed", "=>", 5), rule_of("b", "=> node=n2")}).empty());
  CHECK(check_rules({rule_of("a", "host=10.0.0.0/8 & host=10.1.0.0/16 =>")}).empty());
  CHECK(check_rules({rule_of("a", "host=10.0.0.0/8 & host=11.0.0.0/8 =>")}).size() == 1);
  CHECK(check_rules({rule_of("a", "request.n=1~9 & request.n=9~ =>")}).empty());
  CHECK(check_rules({rule_of("a", "request.n=1~9 & request.n=10 =>")}).size() == 1);
}

} // namespace troupe::router::testing
