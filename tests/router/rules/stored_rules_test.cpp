#include "router/rules/rule_file.hpp"
#include "router/rules/stored_rules.hpp"

#include <string>

#include <doctest/doctest.h>

namespace troupe::apps {
namespace {

const auto closed_rule = std::string{"[[rule]]\nname = 'closed'\ncallers = ['a']\n"};
const auto network_rule
  = std::string{"[[rule]]\nname = 'local'\ncondition = '''\nhost=127.0.0.0/8\n=>'''\n"};

std::string stored_form(const std::string& text) {
  const auto result = router::rules_to_store(text);
  REQUIRE(result);
  return *result;
}

router::loaded_rules loaded_from(const std::string& stored) {
  const auto result = router::load_rules(stored);
  REQUIRE(result);
  return *result;
}

bool applies_to_loopback(const router::routing_rule& x) {
  return std::get<router::condition>(x.what).when.at(0).holds("127.0.0.1", {});
}

} // namespace

TEST_CASE("stored_rules: a text that releases understand is stored as it is") {
  CHECK(stored_form(closed_rule) == closed_rule);
  CHECK(loaded_from(closed_rule).outdated.empty());
}

TEST_CASE("stored_rules: a text of a release keeps its meaning, and is outdated") {
  const auto found = loaded_from(network_rule);
  CHECK_FALSE(applies_to_loopback(found.rules.at(0)));
  CHECK(
    found.outdated
    == "line:1: the rule 'local' takes a network or a range as plain text");
  const auto blank = loaded_from(closed_rule + "service = 'mall.Cart '");
  CHECK(blank.rules.at(0).service == "mall.Cart ");
  CHECK(blank.outdated.starts_with("line:4:11: 'mall.Cart ' cannot be a service"));
}

TEST_CASE("stored_rules: a release sees only the rules that it understands") {
  const auto texts = std::vector<std::string>{
    network_rule + closed_rule, "#2|x\n" + closed_rule + "\n" + network_rule + "# end"};
  for (const auto& text : texts) {
    const auto stored = stored_form(text);
    const auto seen = router::parse_rule_file(stored, "line", router::rule_syntax::first);
    REQUIRE(seen);
    REQUIRE(seen->size() == 1);
    CHECK(seen->front().name == "closed");
    CHECK(router::rules_as_written(stored) == text);
    CHECK(stored_form(stored) == stored);
    CHECK(loaded_from(stored).rules.size() == 2);
    CHECK(loaded_from(stored).outdated.empty());
  }
  CHECK(applies_to_loopback(loaded_from(stored_form(network_rule)).rules.at(0)));
}

TEST_CASE("stored_rules: the way in which a file was saved changes nothing") {
  CHECK(
    stored_form("\xef\xbb\xbf[[rule]]\r\nname = 'a'\r\ncondition = 'attached.a=b =>'\r\n")
    == "#troupe-rules 2\n#2|[[rule]]\n#2|name = 'a'\n#2|condition = 'attached.a=b =>'\n");
  CHECK_FALSE(
    router::rules_to_store("rule = [{name = 'a', condition = 'attached.a=b =>'}]"));
}

TEST_CASE("stored_rules: an empty list says that there are none") {
  CHECK(router::says_no_rules("# None.\nrule = [ ]\n"));
  CHECK_FALSE(router::says_no_rules("# None.\n"));
  CHECK(stored_form("rule = []") == "#troupe-rules 2\n#2|rule = []");
  CHECK(loaded_from(stored_form("rule = []")).rules.empty());
}

} // namespace troupe::apps
