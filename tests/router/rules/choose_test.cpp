#include "router/rules/app_functions.hpp"
#include "router/rules/choose.hpp"
#include "tests/router/rules/choice_fixture.hpp"

#include <chrono>
#include <string>
#include <tuple>
#include <vector>

#include <doctest/doctest.h>

using namespace troupe;
using namespace troupe::router;
using namespace troupe::router::testing;
using namespace std::chrono_literals;

namespace {

/// Three providers in two zones.
struct zones : choice_fixture {
  zones() {
    provide("n1", "10.1.0.1", {{"zone", "east"}});
    provide("n2", "10.1.0.2", {{"zone", "west"}});
    provide("n3", "10.1.0.3", {{"zone", "west"}, {"lane", "gray"}});
  }
};

void fail_calls(const std::shared_ptr<target_load>& at, int count) {
  for (auto i = 0; i < count; ++i)
    active_request{at, zones::start, false}.end(request_result::failed, zones::start);
}

} // namespace

TEST_CASE_FIXTURE(zones, "choose: without rules, all providers get calls") {
  publish();
  CHECK(chosen({"Greet"}) == "n1 n2 n3");
}

TEST_CASE_FIXTURE(
  zones, "choose: each rule keeps some of what the rules before it left") {
  info.rules = {rule_of("west", "=> tag.zone=west"), rule_of("not-n2", "=> node!=n2", 5)};
  publish();
  CHECK(chosen({"Greet"}) == "n3");
}

TEST_CASE_FIXTURE(
  zones, "choose: a rule that would keep none is ignored, unless forced") {
  info.rules = {rule_of("north", "=> tag.zone=north")};
  publish();
  CHECK(chosen({"Greet"}) == "n1 n2 n3");
  info.rules[0].force = true;
  publish();
  const auto made = choose({"Greet"});
  CHECK(made.result == choice_result::blocked);
  CHECK(
    sentence_of(why_not(made, "hello.Greeter"))
    == "the rule 'north' leaves no provider of hello.Greeter");
}

TEST_CASE_FIXTURE(zones, "choose: preferences give way to a forced rule") {
  info.rules
    = {rule_of("near", "=> tag.zone=$tag.zone", 10), rule_of("primary", "=> node=n3")};
  info.rules[1].force = true;
  publish();
  CHECK(chosen({"Greet"}) == "n3");
}

TEST_CASE_FIXTURE(
  zones, "choose: rules of other services, and disabled ones, do nothing") {
  info.rules
    = {rule_of("other", "=>"), rule_of("off", "=>"), rule_of("on", "=> node=n2")};
  info.rules[0].service = "shop.*";
  info.rules[1].enabled = false;
  info.rules[2].service = "hello.*";
  publish();
  CHECK(chosen({"Greet"}) == "n2");
}

TEST_CASE_FIXTURE(zones, "choose: a rule for one instance decides about no other") {
  info.rules = {rule_of("only-reads", "method!=Get* =>")};
  info.rules[0].instance = "n2";
  info.rules[0].what = *parse_condition("method!=Get* => node!=n2");
  publish();
  CHECK(chosen({"Put"}) == "n1 n3");
  CHECK(chosen({"GetAll"}) == "n1 n2 n3");
}

TEST_CASE_FIXTURE(zones, "choose: fields of the request decide for each call") {
  info.rules = {rule_of("vip", "request.user=vip-*,boss => node=n3")};
  publish();
  for (const auto& [user, nodes] :
       {std::pair{"vip-7", "n3"}, {"joe", "n1 n2 n3"}, {"boss", "n3"}}) {
    const auto fields = std::vector<request_field>{{"page", "1"}, {"user", user}};
    CHECK(chosen({.method = "Greet", .fields = fields}) == nodes);
  }
  CHECK(chosen({"Greet"}) == "n1 n2 n3");
}

TEST_CASE_FIXTURE(zones, "choose: a rule on several fields needs all of them") {
  info.rules = {
    rule_of("page-1", "request.page=1 & request.user=joe,ann => node=n1"),
    rule_of("others", "request.user=joe,eve & request.page!=1 => node=n3")};
  publish();
  for (const auto& [user, page, nodes] :
       {std::tuple{"joe", "1", "n1"},
        {"ann", "1", "n1"},
        {"eve", "1", "n1 n2 n3"},
        {"joe", "2", "n3"},
        {"ann", "2", "n1 n2 n3"},
        {"eve", "2", "n3"}}) {
    const auto fields = std::vector<request_field>{{"page", page}, {"user", user}};
    CHECK(chosen({.method = "Greet", .fields = fields}) == nodes);
  }
}

TEST_CASE_FIXTURE(zones, "choose: tag rules keep lanes apart") {
  info.rules = {{.name = "lanes", .what = tag_rule{"lane"}}};
  publish();
  CHECK(chosen({"Greet"}) == "n1 n2");
  caller = caller_routes{{"n1", "", "", {{"lane", "gray"}}}};
  CHECK(chosen({"Greet"}) == "n3");
  caller
    = caller_routes{{"n1", "", "", {{"lane", "blue"}}}}; // There is no such provider.
  CHECK(chosen({"Greet"}) == "n1 n2");
  info.rules[0].force = true;
  publish();
  CHECK(choose({"Greet"}).result == choice_result::blocked);
}

TEST_CASE_FIXTURE(zones, "choose: a rule of the app decides about each provider") {
  add_rule_type("not-for", [](const app_rule_call& x) {
    return x.call.method != "Greet" || x.provider.node != x.argument;
  });
  info.rules = {{.name = "app", .what = app_rule{"not-for", "n2"}}};
  publish();
  CHECK(chosen({"Greet"}) == "n1 n3");
  CHECK(chosen({"Other"}) == "n1 n2 n3");
  info.rules[0].what = app_rule{"unheard-of"};
  publish();
  CHECK(chosen({"Greet"}) == "n1 n2 n3");
  CHECK(
    explain(table, {"Greet"}, caller.who(), start, random).find("no type of rules")
    != std::string::npos);
}

TEST_CASE_FIXTURE(
  zones, "choose: when the preferred providers fail, others take the calls") {
  info.rules = {rule_of("near", "=> tag.zone=$tag.zone")};
  publish();
  CHECK(chosen({"Greet"}) == "n1");
  const auto tried = std::vector{loads[0]};
  CHECK(choose({.method = "Greet", .tried = tried, .costs_retry = true}).provider != 0);
  fail_calls(loads[0], 5);
  CHECK(chosen({"Greet"}) == "n2 n3");
}

TEST_CASE_FIXTURE(zones, "choose: forced rules hold even when their providers fail") {
  info.rules = {rule_of("near", "=> tag.zone=$tag.zone")};
  info.rules[0].force = true;
  publish();
  fail_calls(loads[0], 5);
  CHECK(chosen({"Greet"}) == "n1");
}

TEST_CASE_FIXTURE(zones, "choose: a new table takes effect with the next call") {
  info.rules = {rule_of("one", "=> node=n1")};
  publish();
  CHECK(chosen({"Greet"}) == "n1");
  info.rules = {rule_of("two", "=> node=n2")};
  publish();
  CHECK(chosen({"Greet"}) == "n2");
}

TEST_CASE_FIXTURE(zones, "choose: a method can have a balancer of its own") {
  info.settings.all.balancer = "round_robin";
  info.settings.methods["Get"].balancer = "consistent_hash";
  publish();
  CHECK(chosen({.method = "Greet", .key = 7}) == "n1 n2 n3");
  CHECK(chosen({.method = "Get", .key = 7}).size() == 2);
}

TEST_CASE_FIXTURE(zones, "choose: without a provider there is none, whatever the rules") {
  info.providers.clear();
  info.rules = {rule_of("forced", "=> node=n1")};
  info.rules[0].force = true;
  publish();
  CHECK(choose({"Greet"}).result == choice_result::no_provider);
}

TEST_CASE_FIXTURE(zones, "choose: retries end when the budget is spent") {
  publish();
  const auto tried = std::vector{loads[0]};
  const auto again = call_info{.method = "Greet", .tried = tried, .costs_retry = true};
  for (auto i = 0; i < 3; ++i)
    CHECK(choose(again).result == choice_result::chosen);
  CHECK(choose(again).result == choice_result::no_retry);
  CHECK(why_not(choose(again), "hello.Greeter") == ec::busy);
  CHECK(choose({"Greet"}).result == choice_result::chosen);
}

TEST_CASE_FIXTURE(zones, "explain: changes nothing") {
  publish();
  fail_calls(loads[1], 5);
  const auto later = start + 1s; // A trial is due.
  const auto call = call_info{"Greet"};
  const auto first = explain(table, call, caller.who(), later, random);
  CHECK(explain(table, call, caller.who(), later, random) == first);
  CHECK(first.find("chosen     n2") != std::string::npos);
  for (const auto& load : loads)
    CHECK(load->active() == 0);
}
