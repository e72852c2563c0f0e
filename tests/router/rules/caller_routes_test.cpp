#include "router/rules/prefix_index.hpp"
#include "tests/router/rules/choice_fixture.hpp"

#include <algorithm>
#include <array>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include <fmt/format.h>

using namespace troupe;
using namespace troupe::router;
using namespace troupe::router::testing;

TEST_CASE("prefix_index: finds all beginnings of a text, and nothing else") {
  const auto index = prefix_index{
    {{"", {0}}, {"a", {1}}, {"ab", {2, 3}}, {"abd", {4}}, {"ac", {5}}, {"b", {6}}}};
  const auto found = [&](std::string_view text) {
    auto result = std::set<std::size_t>{};
    index.find(text, [&](std::size_t x) { CHECK(result.insert(x).second); });
    return result;
  };
  using numbers = std::set<std::size_t>;
  CHECK(found("") == numbers{0});
  CHECK(found("a") == numbers{0, 1});
  CHECK(found("abc") == numbers{0, 1, 2, 3});
  CHECK(found("abdx") == numbers{0, 1, 2, 3, 4});
  CHECK(found("ad") == numbers{0, 1});
  CHECK(found("c") == numbers{0});
  prefix_index{}.find("a", [](std::size_t) { FAIL("it is empty"); });
}

namespace {

/// Rule i keeps calls away from the provider pi, so that those it leaves show which rules apply.
struct many_rules : choice_fixture {
  static constexpr auto rule_count = 60;

  std::string pick(const std::vector<std::string_view>& from) {
    return std::string{from[random.below(from.size())]};
  }

  std::string random_term() {
    const auto comparison = pick({"=", "=", "!="});
    auto result = pick({"request.a", "request.b"}) + comparison;
    const auto values = std::vector<std::string_view>{
      "x", "xy", "xyz", "x*", "xy*", "*z", "*yz", "*y*", "x*z", "*", "\"x*\""};
    result += pick(values);
    return random.below(2) == 0 ? result : result + "," + pick(values);
  }

  void add_rules() {
    provide("rest", "h");
    for (auto i = 0; i < rule_count; ++i) {
      const auto name = "p" + std::to_string(i);
      provide(name, "h");
      const auto more = random.below(2) == 0 ? "" : " & " + random_term();
      info.rules.push_back(
        rule_of(name, fmt::format("{}{} => node!={}", random_term(), more, name)));
    }
    publish();
  }

  /// The rules whose terms are all true, one by one.
  [[nodiscard]] std::set<std::string>
  applying(std::string_view a, std::string_view b) const {
    auto result = std::set<std::string>{};
    for (const auto& rule : info.rules)
      if (std::ranges::all_of(
            std::get<condition>(rule.what).when, [&](const condition_term& x) {
              return x.holds(x.key.name == "a" ? a : b, caller.who());
            }))
        result.insert(rule.name);
    return result;
  }

  [[nodiscard]] std::set<std::string> avoided(std::string_view a, std::string_view b) {
    const auto fields = std::array{request_field{"a", a}, request_field{"b", b}};
    auto result = std::set<std::string>{};
    for (const auto& rule : info.rules)
      result.insert(rule.name);
    for (const auto& x :
         choose_all(table, {.method = "Greet", .fields = fields}, caller, start))
      result.erase(info.providers[x.provider].name);
    return result;
  }
};

} // namespace

TEST_CASE_FIXTURE(many_rules, "caller_routes: an index misses no rule that applies") {
  for (auto round = 0; round < 5; ++round) {
    info.rules.clear();
    info.providers.clear();
    add_rules();
    for (const auto* a : {"", "x", "xy", "xyz", "xz", "yz", "z", "x*", "zyx"})
      for (const auto* b : {"", "x", "xyz", "ayz", "q"}) {
        CAPTURE(a);
        CAPTURE(b);
        REQUIRE(avoided(a, b) == applying(a, b));
      }
  }
}
