// Compares troupe's choices under imported rules with a model of the routers of Dubbo 3.
#include "router/dubbo/import/translate.hpp"
#include "router/rules/rule_file.hpp"
#include "tests/router/rules/choice_fixture.hpp"

#include <algorithm>

#include <fmt/format.h>

namespace troupe::dubbo {
namespace {

using parameters = router::attached_texts;
using urls = std::vector<parameters>;
using words = std::vector<std::string>;

std::string parameter(const parameters& x, const std::string& key) {
  return x.contains(key) ? x.at(key) : "";
}

struct model_term {
  std::string key;
  bool negated = false;
  std::string value;

  [[nodiscard]] bool
  matches(const std::string& actual, const parameters& consumer) const {
    if (value == "2~10")
      return std::stoi(actual) >= 2 && std::stoi(actual) <= 10;
    const auto pattern
      = value.starts_with('$') ? parameter(consumer, value.substr(1)) : value;
    const auto star = pattern.rfind('*');
    return star == std::string::npos ? actual == pattern
                                     : actual.starts_with(pattern.substr(0, star))
                                         && actual.ends_with(pattern.substr(star + 1));
  }
};

using model_side = std::vector<model_term>;

/// Each key must be present, match no `!=`, and match one of its `=`.
bool holds(const model_side& side, const parameters& url, const parameters& consumer) {
  return std::ranges::all_of(side, [&](const model_term& x) {
    const auto is_wanted = [&](const model_term& y) {
      return y.key == x.key && !y.negated && y.matches(url.at(x.key), consumer);
    };
    return url.contains(x.key)
           && (x.negated ? !x.matches(url.at(x.key), consumer) : std::ranges::any_of(side, is_wanted));
  });
}

std::string side_text(const model_side& side) {
  auto result = words{};
  for (const auto& x : side)
    result.push_back(fmt::format("{} {} {}", x.key, x.negated ? "!=" : "=", x.value));
  return fmt::format("{}", fmt::join(result, " & "));
}

template <class Test>
urls those(urls all, Test keeps) {
  std::erase_if(all, [&](const parameters& x) { return !keeps(x); });
  return all;
}

std::string hosts_of(const urls& all) {
  auto result = std::string{};
  for (const auto& x : all)
    result += (result.empty() ? "" : " ") + x.at("host");
  return result;
}

struct imported : router::testing::choice_fixture {
  imported(const std::string& yaml, const urls& providers) {
    const auto result = translate({{"x.yaml", yaml}}, {.fields = {{"0", "id"}}});
    REQUIRE(result);
    is_whole = result->omitted_count == 0;
    const auto rules = router::parse_rule_file(result->rules, "x.toml");
    REQUIRE(rules);
    info.rules = router::rules_for(info.service, *rules);
    for (const auto& x : providers)
      provide(x.at("host"), x.at("host"), x);
    publish();
  }

  bool is_whole = false;
};

struct generator {
  template <class T>
  T one_of(const std::vector<T>& all) {
    return all[random.below(all.size())];
  }

  parameters some(const std::map<std::string, words>& choices) {
    auto result = parameters{};
    for (const auto& [key, values] : choices)
      if (const auto value = one_of(values); !value.empty())
        result[key] = value;
    return result;
  }

  urls providers() {
    auto result = urls{};
    for (auto i = 1; i <= 5; ++i)
      if (i == 5 || random.below(3) > 0)
        result.push_back(some(
          {{"host", {fmt::format("10.1.0.{}", i)}},
           {"address",
            {fmt::format("10.1.0.{}:20880", i), fmt::format("10.1.0.{}:20881", i)}},
           {"application", {"cart"}},
           {"zone", {"", "east", "west"}},
           {"dubbo.tag", {"", "", "", "blue", "red"}}}));
    return result;
  }

  model_side side(const std::vector<std::pair<std::string, words>>& choices) {
    auto result = model_side{};
    for (auto count = one_of<int>({0, 1, 1, 1, 2, 2, 3}); count > 0; --count) {
      const auto choice = one_of(choices);
      const auto negated = random.below(3) == 0;
      result.push_back({choice.first, negated, one_of(choice.second)});
    }
    return result;
  }

  random_source random{1};
};

TEST_CASE_FIXTURE(generator, "dubbo import: random conditions choose as in Dubbo") {
  auto compared = 0;
  for (auto round = 0; round < 1'000; ++round) {
    const auto force = round % 2 == 0;
    const auto all = providers();
    const auto consumer = some(
      {{"method", {"getA", "put"}},
       {"zone", {"east"}},
       {"host", {"10.1.0.1"}},
       {"application", {"web", "batch"}},
       {"arguments[0]", {"1", "2", "10", "11"}},
       {"attachments[userId]", {"", "ann", "joe"}}});
    auto yaml = fmt::format("key: hello.Greeter\nforce: {}\nconditions:\n", force);
    auto left = all;
    for (auto i = 0; i < 2; ++i) {
      const auto when = side(
        {{"method", {"get*", "put"}},
         {"application", {"web", "b*h"}},
         {"zone", {"east", "west"}},
         {"arguments[0]", {"1", "2~10"}},
         {"attachments[userId]", {"ann", "joe"}}});
      const auto then = side(
        {{"host", {"$host", "*.2", "10.1.0.3"}},
         {"address", {"*:20880"}},
         {"zone", {"$zone", "east", "w*"}}});
      yaml += round % 3 == 0
                ? fmt::format(
                  "- from: {{match: '{}'}}\n  to: [{}]\n", side_text(when),
                  then.empty() ? "" : "{match: '" + side_text(then) + "'}")
                : fmt::format("- {} => {}\n", side_text(when), side_text(then));
      const auto kept = those(
        left, [&](const auto& x) { return !then.empty() && holds(then, x, consumer); });
      if (holds(when, consumer, consumer) && (force || then.empty() || !kept.empty()))
        left = kept;
    }
    auto ours = imported{yaml, all};
    if (!ours.is_whole) // Useless rules are reported.
      continue;
    ++compared;
    const auto fields
      = std::vector<router::request_field>{{"id", consumer.at("arguments[0]")}};
    const auto attached = parameters{
      {"userid", parameter(consumer, "attachments[userId]")},
      {"tri-consumer-appname", consumer.at("application")}};
    CAPTURE(yaml);
    REQUIRE(
      ours.chosen(
        {.method = consumer.at("method"), .fields = fields, .attached = &attached})
      == hosts_of(left));
  }
  CHECK(compared > 700);
}

TEST_CASE_FIXTURE(generator, "dubbo import: tag rules choose as in Dubbo") {
  const auto is_gray = [](const parameters& x) { return parameter(x, "zone") == "west"; };
  const auto is_blue = [](const parameters& x) {
    return x.at("address") == "10.1.0.1:20880" || x.at("host") == "10.1.0.2";
  };
  for (auto round = 0; round < 200; ++round) {
    const auto force = round % 2 == 0;
    const auto all = providers();
    const auto call = some(
      {{"dubbo.tag", {"", "gray", "blue", "red", "other"}},
       {"dubbo.force.tag", {"", "", "", "true", "TRUE"}}});
    const auto tag = parameter(call, "dubbo.tag");
    auto left = those(all, [&](const auto& x) {
      return tag == "gray"   ? is_gray(x)
             : tag == "blue" ? is_blue(x)
                             : parameter(x, "dubbo.tag") == tag;
    });
    const auto is_strict
      = call.contains("dubbo.force.tag") || (force && (tag == "gray" || tag == "blue"));
    if (tag.empty() || (left.empty() && !is_strict))
      left = those(all, [&](const auto& x) {
        return !is_gray(x) && !is_blue(x) && !x.contains("dubbo.tag");
      });
    auto ours = imported{
      fmt::format("key: cart\nforce: {}\n", force) + R"(tags:
- {name: gray, match: [{key: zone, value: {prefix: we}}, {key: application, value: {exact: cart}}]}
- {name: blue, addresses: ["10.1.0.1:20880", "10.1.*.2"]})",
      all};
    CAPTURE(round);
    REQUIRE(ours.chosen({.method = "get", .attached = &call}) == hosts_of(left));
  }
}

urls zones() {
  return {
    {{"host", "a"}, {"zone", "a"}, {"application", "cart"}},
    {{"host", "b"}, {"zone", "b"}},
    {{"host", "c"}, {"zone", "c"}}};
}

TEST_CASE("dubbo import: weights become shares, which stay among the destinations") {
  const auto* yaml
    = "key: hello.Greeter\nforce: true\nconditions:\n- to: [{match: zone=a, weight: 300}, {match: zone=b}]";
  auto ours = imported{yaml, zones()};
  auto counts = std::vector<int>(3);
  for (auto i = 0; i < 4'000; ++i)
    ++counts[ours.choose({.method = "get"}).provider];
  CHECK(counts[0] == doctest::Approx(3'000).epsilon(0.05));
  CHECK(counts[2] == 0);
  CHECK(imported{yaml, {zones()[1], zones()[2]}}.chosen({.method = "get"}) == "b");
  CHECK(imported{yaml, {zones()[2]}}.chosen({.method = "get"}).empty());
}

std::string chosen_by(const std::string& conditions, const urls& providers = zones()) {
  auto ours = imported{"key: hello.Greeter\n" + conditions, providers};
  REQUIRE(ours.is_whole);
  return ours.chosen({.method = "get"});
}

TEST_CASE("dubbo import: a list of allowed callers blocks all others") {
  CHECK(chosen_by("conditions: ['application != web =>']").empty());
  CHECK(chosen_by("conditions: ['register.ip != 10.9.9.9 =>']").empty());
  CHECK(chosen_by("conditions: ['register.ip != 10.1.0.1 =>']") == "a b c");
}

TEST_CASE("dubbo import: a destination with the weight 0 gets no calls") {
  CHECK(
    chosen_by(
      "force: true\nconditions:\n- to: [{match: zone=gone}, {match: zone=b}, {match: zone=c, weight: 0}]")
    == "b");
}

TEST_CASE("dubbo import: the advised form of a fallback works") {
  const auto* conditions = "conditions: ['=> zone=a,b', '=> zone=a']";
  CHECK(chosen_by(conditions) == "a");
  CHECK(chosen_by(conditions, {zones()[1], zones()[2]}) == "b");
}

TEST_CASE("dubbo import: rules of an application leave other applications alone") {
  auto ours = imported{
    "{scope: application, key: web, conditions: [zone=c]}\n---\n"
    "{key: cart, tags: [{name: \"a'''\\\"\", match: [{key: zone, value: {noempty: x}}]}]}",
    zones()};
  REQUIRE(ours.is_whole);
  const auto web = parameters{{"tri-consumer-appname", "web"}};
  CHECK(ours.chosen({.method = "get", .attached = &web}) == "c");
  CHECK(ours.chosen({.method = "get"}) == "b c");
}

} // namespace
} // namespace troupe::dubbo
