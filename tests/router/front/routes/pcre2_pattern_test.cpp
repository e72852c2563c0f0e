#include "router/front/routes/explain.hpp"
#include "tests/router/front/routes/site_world.hpp"

#include <string>

#include <fmt/format.h>

namespace troupe::router {
using namespace troupe::router::front;

namespace {

TEST_CASE("pcre2_pattern: routes, hosts and conditions look ahead and match bytes") {
  const auto rules = rules_from(R"([[sites]]
    hosts = ['~(*PCRE)^(?!www\.)']
    routes = [
      {pcre = '/\.(?!well-known/)', status = 403}, {pcre = '^/u/[^/]{3}/x$', text = "bytes"},
      {pcre = '^/(z)?(?<word>\w+)/\2(z)?$', text = "{1}-{2}-{3}"},
      {prefix = "/", when = {"{query}" = ['(*PCRE)(?<!no)debug', '1']}, text = "debug"},
      {prefix = "/", text = "rest"}])");
  CHECK(end_of(rules, {"/.git/a"}) == "403");
  CHECK(end_of(rules, {"/.well-known/a"}) == "rest");
  CHECK(end_of(rules, {"/u/%E4%B8%AD/x"}) == "bytes");
  CHECK(end_of(rules, {"/zab/abz"}) == "z-ab-z");
  CHECK(end_of(rules, {"/ab/ab"}) == "-ab-");
  CHECK(end_of(rules, {"/?debug=1"}) == "debug");
  CHECK(end_of(rules, {"/?debug=2"}) == "rest");
  CHECK(end_of(rules, {"/?nodebug=1"}) == "rest");
  CHECK(end_of(rules, {"/", "www.test"}) == "404");
  CHECK(text_pattern::compile("(*PCRE)(a)(?<b>c)")->group_names().at("b") == 2);
  CHECK(sentence_of(text_pattern::compile("(?!a)").error()).ends_with("syntax of PCRE2"));
  CHECK_FALSE(text_pattern::compile("(*PCRE)("));
}

TEST_CASE("pcre2_pattern: a request for which a match gives up gets 500") {
  const auto word = std::string(60, 'a') + "-b";
  for (const std::string site :
       {"routes = [{pcre = '(a+)+b', status = 403}, ",
        "routes = [{prefix = '/', unless = {'{path}' = '(*PCRE)(a+)+b'}, group = 'g'}, ",
        "routes = [{prefix = '/', when = {'{map.m}' = '1'}, status = 403}, ",
        "request_fields = {X-A = '{map.m}'}\nroutes = [", "limits = 'l'\nroutes = [",
        "hosts = '~(*PCRE)(a+)+b'\n[[sites]]\nroutes = ["}) {
    CAPTURE(site);
    const auto rules = rules_from(
      "maps.m = {of = '{path}', patterns = [['(*PCRE)(a+)+b', '1']]}\n"
      "limits.l = {key = '{map.m}', rate = '1/s'}\n[[sites]]\n"
      + site + "{prefix = '/', group = 'g'}]");
    CHECK(end_of(rules, {"/" + word, word}) == "500");
    CHECK(end_of(rules, {"/aa-b"}) != "500");
    CHECK(explain_request(rules, {fmt::format("http://{0}/{0}", word)})
            ->back()
            .text.starts_with("500: "));
  }
}

TEST_CASE("pcre2_pattern: the budget counts all start positions and all matches") {
  const auto pattern = *text_pattern::compile("(*PCRE)[ab]++[cd]");
  auto budget = match_budget{1'000'000};
  CHECK_FALSE(pattern.matches(std::string(8'000, 'a'), budget));
  CHECK(budget.is_spent());
  budget = {1'000'000};
  auto count = 0;
  while (count < 100 && pattern.matches(std::string(1'000, 'a') + "-ac", budget))
    ++count;
  budget = {};
  CHECK_FALSE(text_pattern::compile(R"((*PCRE)(.+)\.(css|js)$)")
                ->matches(std::string(2'000, 's') + ".html", budget));
  CHECK_FALSE(budget.is_spent());
  CHECK(count > 5);
  CHECK(count < 100);
}

} // namespace
} // namespace troupe::router
