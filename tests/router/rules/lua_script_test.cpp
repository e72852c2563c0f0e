#include "router/rules/lua_script.hpp"
#include "tests/router/rules/choice_fixture.hpp"

#include <string>
#include <vector>

#include <doctest/doctest.h>

using namespace troupe;
using namespace troupe::router;
using namespace troupe::router::testing;

namespace {

struct three_providers : choice_fixture {
  three_providers() {
    provide("n1", "10.1.0.1", {{"version", "1"}});
    provide("n2", "10.1.0.2", {{"version", "2"}});
    provide("n3", "10.1.0.3");
  }

  /// The names of the providers that the script keeps, or why it fails.
  std::string kept(const std::string& source, script_limits limits = {}) {
    const auto script = lua_script::load({source, {}}, limits);
    if (!script)
      return sentence_of(script.error());
    const auto fields = std::vector<request_field>{{"user", "joe"}};
    const auto result = (*script)->run("Greet", fields, caller.who(), info.providers);
    if (!result)
      return sentence_of(result.error());
    auto names = std::string{};
    for (auto i = std::size_t{0}; i < result->size(); ++i)
      names += (*result)[i] ? info.providers[i].name : "";
    return names;
  }
};

} // namespace

TEST_CASE_FIXTURE(
  three_providers, "lua_script: sees the call, its caller and a provider") {
  CHECK(kept("return provider.tag.version == '2'") == "n2");
  CHECK(kept("return provider.tag.version == nil") == "n3");
  CHECK(kept("return matches(provider.host, '10.*.1')") == "n1");
  CHECK(
    kept("return call.method == 'Greet' and call.request.user == 'joe' and "
         "caller.node == 'n1' and caller.tag.zone == 'east'")
    == "n1n2n3");
  CHECK(kept("return hash('a') == hash('a') and hash('a') ~= hash('b')") == "n1n2n3");
}

TEST_CASE_FIXTURE(
  three_providers, "lua_script: there are no files, no time and no state") {
  for (const auto* name :
       {"io", "os", "require", "load", "dofile", "debug", "pcall", "string", "_G",
        "setmetatable", "collectgarbage", "print"})
    CHECK(kept("return " + std::string{name} + " == nil") == "n1n2n3");
  CHECK(kept("seen = (seen or 0) + 1 return seen == 1") == "n1n2n3");
}

TEST_CASE_FIXTURE(three_providers, "lua_script: steps and memory are limited") {
  CHECK(kept("while true do end") == "1:1: the script takes too many steps");
  CHECK(
    kept("local x = 'a' while true do x = x .. x end", {.bytes_max = 100'000})
    == "1:1: not enough memory");
  CHECK(kept("return true", {.bytes_max = 100}).find("bytes_max") != std::string::npos);
  CHECK(kept("return true", {.steps_max = 3}) == "1:1: the script takes too many steps");
}

TEST_CASE_FIXTURE(three_providers, "lua_script: a mistake is reported with its line") {
  CHECK(kept("\nreturn x.y").starts_with("2:1: attempt to index a nil value"));
  CHECK(kept("retrun 1").starts_with("1:1: syntax error near"));
}

TEST_CASE_FIXTURE(three_providers, "choose: a script is run for each call") {
  info.rules = {
    {.name = "even",
     .what
     = script_rule{"return (call.request.user == 'joe') == (provider.node == 'n2')"}}};
  publish();
  const auto joe = std::vector<request_field>{{"user", "joe"}};
  const auto ann = std::vector<request_field>{{"user", "ann"}};
  for (auto i = 0; i < 2; ++i) {
    CHECK(chosen({.method = "Greet", .fields = joe}) == "n2");
    CHECK(chosen({.method = "Greet", .fields = ann}) == "n1 n3");
  }
}

TEST_CASE_FIXTURE(
  three_providers, "choose: a script that fails blocks calls only if forced") {
  info.rules = {{.name = "broken", .what = script_rule{"return x.y"}}};
  publish();
  CHECK(chosen({"Greet"}) == "n1 n2 n3");
  CHECK(
    explain(table, {"Greet"}, caller.who(), start, random).find("attempt to index")
    != std::string::npos);
  info.rules[0].force = true;
  publish();
  CHECK(choose({"Greet"}).result == choice_result::blocked);
}
