#include "actors/base/random.hpp"
#include "router/rules/condition.hpp"
#include "router/rules/term_logic.hpp"

#include <string>
#include <string_view>
#include <vector>

#include <doctest/doctest.h>

using namespace troupe;
using namespace troupe::router;

namespace {

const auto lobby = call_side{"n1", "10.1.0.7", "hello.Lobby", {{"zone", "east"}}};

/// Whether the only term on the right side of `text` holds for a provider's host.
bool holds(const std::string& term, std::string_view actual) {
  const auto parsed = parse_condition("=> " + term);
  REQUIRE(parsed);
  REQUIRE(parsed->then.size() == 1);
  return parsed->then[0].holds(actual, lobby);
}

std::string mistake(std::string_view text, text_place at = {}) {
  const auto parsed = parse_condition(text, at);
  REQUIRE(!parsed);
  CHECK(parsed.error() == ec::invalid_argument);
  return sentence_of(parsed.error());
}

std::string drawn(random_source& random, std::string_view letters) {
  auto result = std::string{};
  for (auto length = random.below(6); length > 0; --length)
    result += letters[random.below(letters.size())];
  return result;
}

} // namespace

TEST_CASE("condition: values match, mismatch, and may be several") {
  CHECK(holds("host=a", "a"));
  CHECK(!holds("host=a", "ab"));
  CHECK(holds("host=a,b", "b"));
  CHECK(!holds("host!=a,b", "b"));
  CHECK(holds("host!=a,b", "c"));
  CHECK(holds("host=10.*.7", "10.1.0.7"));
  CHECK(!holds("host!=10.*", "10.1.0.7"));
}

TEST_CASE("condition: quoted text is taken literally") {
  CHECK(holds(R"(host="a, b")", "a, b"));
  CHECK(holds(R"(host="a*")", "a*"));
  CHECK(!holds(R"(host="a*")", "ab"));
  CHECK(holds(R"(host="\"\\")", R"("\)"));
}

TEST_CASE("condition: what is absent matches no value") {
  CHECK(!holds("tag.zone=*", ""));
  CHECK(holds("tag.zone!=*", ""));
  CHECK(holds("tag.zone!=a", ""));
  CHECK(!holds("tag.zone=$tag.rack", "")); // The caller has no rack either.
}

TEST_CASE("condition: a reference is what the caller has") {
  CHECK(holds("tag.zone=$tag.zone", "east"));
  CHECK(!holds("tag.zone=$tag.zone", "west"));
  CHECK(holds("host!=$host", "10.1.0.8"));
}

TEST_CASE("condition: both sides may have several terms, or none") {
  const auto x = parse_condition(
    " method = Get*, List* & request.user != \"a b\"=>tag.role=replica ");
  REQUIRE(x);
  REQUIRE(x->when.size() == 2);
  CHECK(x->when[0].key == condition_key{condition_field::method, ""});
  CHECK(x->when[0].values.size() == 2);
  CHECK(x->when[1].key == condition_key{condition_field::request, "user"});
  CHECK(x->when[1].negated);
  CHECK(x->when[1].values[0].text == "a b");
  CHECK(x->then.size() == 1);
  CHECK(parse_condition("=>")->then.empty());
}

TEST_CASE("condition: a mistake is reported with its place and a remedy") {
  CHECK(
    mistake("mehtod=a => host=b") == "1:1: unknown key 'mehtod'; did you mean 'method'?");
  CHECK(
    mistake("method=a => tga.zone=b", {4, 14})
    == "4:26: unknown key 'tga.zone'; did you mean 'tag.NAME'?");
  CHECK(
    mistake("method=a &\n  host b => ", {4, 14})
    == "5:8: expected '=' or '!=' after 'host'");
  CHECK(mistake("method=a") == "1:9: '=>' is missing: write CALLS => PROVIDERS");
  CHECK(
    mistake("=> method=a") == "1:4: 'method' can be used only on the left side of '=>'");
  CHECK(
    mistake("host= => ")
    == "1:7: a value is missing; quote values with special characters: "
       "\"a, b\"");
  CHECK(mistake("host=\"a => ") == "1:6: the quoted text has no end");
  CHECK(
    mistake("host=$node =>") == "1:6: '$' can be used only on the right side of '=>'");
  CHECK(mistake("=> host=a host=b") == "1:11: expected '&', ',' or the end, not 'h'");
  CHECK(
    mistake("=> qwertyuiop=a")
    == "1:4: unknown key 'qwertyuiop'; use one of node, host, tag.NAME");
}

TEST_CASE("condition: no text makes the parser fail otherwise than with a mistake") {
  auto random = random_source{3};
  auto good = 0;
  for (auto i = 0; i < 100'000; ++i) {
    auto text = std::string{};
    static const auto parts
      = std::vector<std::string>{"host", "tag.a", "=", "=", "!=", "=>", "&", ",",
                                 "\"",   "\\",    "*", "$", " ",  "\n", "x"};
    for (auto length = random.below(9); length > 0; --length)
      text += parts[random.below(parts.size())];
    const auto parsed = parse_condition(text);
    good += parsed ? 1 : 0;
    if (!parsed) {
      REQUIRE(sentence_of(parsed.error()).find(": ") < 6);
      continue;
    }
    for (const auto& term : parsed->then) {
      const auto again = parse_condition("=>" + to_string(term));
      REQUIRE(again);
      REQUIRE(again->then == std::vector{term});
    }
  }
  CHECK(good > 100);
}

TEST_CASE("glob: a star stands for any text, also for none") {
  CHECK(glob_matches("a*c*e", "abcde"));
  CHECK(glob_matches("*", ""));
  CHECK(glob_matches("a*b*b", "abab"));
  CHECK(!glob_matches("a*b", "abc"));
  CHECK(!glob_matches("", "a"));
}

TEST_CASE("glob: two patterns overlap if some text matches both") {
  CHECK(globs_overlap("a*", "*b"));
  CHECK(!globs_overlap("a*", "b*"));
  CHECK(!globs_overlap("a*c", "ab"));
  auto random = random_source{5};
  auto texts = std::vector<std::string>{""};
  for (auto i = std::size_t{0}; texts.size() < 2'000; ++i)
    for (const auto letter : {'a', 'b'})
      texts.push_back(texts[i] + letter);
  for (auto i = 0; i < 1'000; ++i) {
    const auto a = drawn(random, "ab*");
    const auto b = drawn(random, "ab*");
    auto found = false;
    for (const auto& text : texts)
      found = found || (glob_matches(a, text) && glob_matches(b, text));
    CAPTURE(a);
    CAPTURE(b);
    REQUIRE(globs_overlap(a, b) == found);
  }
}
