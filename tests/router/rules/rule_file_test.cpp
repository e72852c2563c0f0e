#include "actors/os/read_text.hpp"
#include "router/rules/rule_check.hpp"
#include "router/rules/rule_file.hpp"
#include "tests/router/rules/choice_fixture.hpp"
#include "tests/support/source_path.hpp"

#include <string>
#include <vector>

#include <doctest/doctest.h>

using namespace troupe;
using namespace troupe::router;

namespace {

std::string file_text(const std::string& path) {
  const auto text = actors::read_text("the file", troupe::test::source_path(path));
  REQUIRE(text);
  return *text;
}

std::vector<routing_rule> rules_in(const std::string& path) {
  auto rules = parse_rule_file(file_text(path), path);
  if (!rules)
    FAIL(render(rules.error()));
  return std::move(*rules);
}

std::string mistake_in(const std::string& text) {
  const auto rules = parse_rule_file(text, "a.toml");
  REQUIRE(!rules);
  CHECK(rules.error() == ec::invalid_argument);
  return sentence_of(rules.error());
}

struct example_call {
  std::string service;
  std::string method;
  std::string user{};
};

/// What `explain` says about the calls, which come from zone west.
std::string
explained(const std::string& rule_file, const std::vector<example_call>& calls) {
  auto x = router::testing::choice_fixture{};
  x.provide("n1", "10.1.0.1", {{"zone", "east"}, {"role", "primary"}, {"version", "1"}});
  x.provide("n2", "10.1.0.2", {{"zone", "east"}, {"role", "replica"}, {"version", "1"}});
  x.provide("n3", "10.1.0.3", {{"zone", "west"}, {"role", "replica"}, {"version", "2"}});
  x.info.rules = rules_in("examples/rules/" + rule_file + ".toml");
  CHECK(check_rules(x.info.rules).empty());
  x.publish();
  auto result = std::string{};
  for (const auto& call : calls) {
    const auto fields = std::vector<request_field>{{"user", call.user}};
    const auto caller = call_side{"n3", "10.1.0.3", call.service, {{"zone", "west"}}};
    result += (result.empty() ? "# " : "\n# ") + call.service + " calls " + call.method
              + (call.user.empty() ? "" : " for user " + call.user) + '\n'
              + explain(
                x.table, {.method = call.method, .fields = fields}, caller,
                router::testing::choice_fixture::start, x.random);
  }
  return result;
}

} // namespace

TEST_CASE("rule_file: each example is explained as in its transcript") {
  const auto lobby = std::string{"hello.Lobby"};
  const auto examples = std::vector<std::pair<std::string, std::vector<example_call>>>{
    {"block-caller", {{"hello.Crawler", "Greet"}, {lobby, "Greet"}}},
    {"reads-and-writes", {{lobby, "GetAll"}, {lobby, "Put"}}},
    {"new-version", {{lobby, "Greet", "vip-7"}, {lobby, "Greet", "ann"}}},
    {"same-zone", {{lobby, "Greet"}}},
    {"hide-provider", {{lobby, "Greet"}}}};
  for (const auto& x : examples) {
    const auto& name = x.first;
    CAPTURE(name);
    CHECK(explained(name, x.second) == file_text("tests/data/rules/" + name + ".txt"));
  }
}

TEST_CASE("rule_file: each fault is found in its example, with place and remedy") {
  auto all = std::string{};
  for (const auto* name : {"unreachable", "shadowed", "contradictory", "always-empty"}) {
    const auto path = "tests/data/rules/" + std::string{name} + ".toml";
    all += rule_findings(rules_in(path), std::string{name} + ".toml");
  }
  CHECK(all == file_text("tests/data/rules/findings.txt"));
}

TEST_CASE("rule_file: a mistake is reported with its place") {
  const auto head = std::string{"[[rule]]\nname = \"a\"\n"};
  CHECK(
    mistake_in(head + "condition = \"mehtod=a =>\"")
    == "a.toml:3:14: unknown key 'mehtod'; did you mean 'method'?");
  CHECK(
    mistake_in(head + "condition = '''\nmethod=a\n  & b => '''")
    == "a.toml:5:5: unknown key 'b'; use one of method, service, node, host, tag.NAME, "
       "request.NAME, attached.NAME");
  CHECK(
    mistake_in(head + "conditon = \"=>\"")
    == "a.toml:3:1: unknown key 'conditon'; did you mean 'condition'?");
  CHECK(
    mistake_in(head)
    == "a.toml:1:1: the rule needs one of condition, tag, script, type and callers");
  CHECK(
    mistake_in(head + "tag = \"x\"\n" + head + "tag = \"x\"")
    == "a.toml:4:1: there is another rule 'a'; names are unique");
  CHECK(mistake_in(head + "tag = 3") == "a.toml:3:7: tag must be a string in quotes");
  CHECK(
    mistake_in("[rule]")
    == "a.toml:1:2: only rules can be here; each begins with [[rule]]");
  CHECK(
    mistake_in(head + "script = '''\nlocal x = 1\nreturn x +'''")
    == "a.toml:5:1: unexpected symbol near <eof>");
  CHECK(mistake_in("[[rule").starts_with("a.toml:1:"));
  CHECK(
    mistake_in(head + "tag = \"x\"\npriority = 3000000000")
    == "a.toml:4:12: priority is too large");
  CHECK(
    mistake_in(head + "callers = [\"s\"]\nforce = true")
    == "a.toml:4:9: force has no effect on a rule with callers; remove it");
}

TEST_CASE("rule_file: a mistake in a script has the same place with CRLF") {
  CHECK(
    mistake_in("[[rule]]\r\nname = 'a'\r\nscript = '''\r\nlocal x = 1\r\nreturn x +'''")
    == "a.toml:5:1: unexpected symbol near <eof>");
}

TEST_CASE("rule_file: all keys are read") {
  const auto rules = parse_rule_file(
    "[[rule]]\nname = 'a'\nservice = 's'\ninstance = 'n1'\npriority = -3\nforce = true\n"
    "enabled = false\ntag = 'lane'",
    "a.toml");
  REQUIRE(rules);
  REQUIRE(rules->size() == 1);
  const auto& x = rules->front();
  CHECK(x.name == "a");
  CHECK(x.service == "s");
  CHECK(x.instance == "n1");
  CHECK(x.priority == -3);
  CHECK(x.force);
  CHECK(!x.enabled);
  CHECK(std::get<tag_rule>(x.what).tag == "lane");
  CHECK(parse_rule_file("", "a.toml")->empty());
}
