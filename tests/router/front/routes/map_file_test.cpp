#include "tests/router/front/routes/site_world.hpp"

#include <string>
#include <utility>
#include <vector>

namespace troupe::router {
namespace {

TEST_CASE("maps: an exact key comes before the patterns, and the default last") {
  const auto rules = rules_from(R"(
    maps.To = {of = "{path}", exact = {"/Old/a" = "/new{?query}", "/cdn" = "//cdn.test/"}, patterns = [
      ['^/old/(.*)', "/{1}"], ['^/old', "/second"]], default = "{map.raw}"}
    maps.raw = {of = "{query}", patterns = [['^u=', "{map.url}"], ['^$', "/empty"]]}
    maps.url = {of = "{scheme}://{host}{target}", patterns = [['u=(.*)', "/u/{1}"]]}
    routes = [{prefix = "/", when = {"{map.to}" = '.'}, redirect = "{map.TO}"},
      {prefix = "/", text = "rest"}])");
  CHECK(end_of(rules, {"/old/A?x=%41"}) == "to /new?x=%41");
  CHECK(end_of(rules, {"/cdn"}) == "to //cdn.test/");
  CHECK(end_of(rules, {"/old/b%0D%0A%3F"}) == "to /b%0D%0A%3F");
  CHECK(end_of(rules, {"/older"}) == "to /second");
  CHECK(end_of(rules, {"/?u=a%20b"}) == "to /u/a%20b");
  CHECK(end_of(rules, {"/"}) == "rest");
}

TEST_CASE("maps: a request keeps the first value, unless the map is volatile") {
  const auto rules = rules_from(R"(
    maps.kept = {of = "", default = "{path}"}
    maps.anew = {of = "", default = "{path}", volatile = true}
    maps.late = {of = "", default = "{path}"}
    [[sites]]
    response_fields = {X-A = "{map.late}"}
    routes = [{prefix = "/a", when = {"{map.kept}{map.anew}" = '.'}, go_to = "/b"},
      {prefix = "/b", text = "{map.kept} {map.anew} {map.late}"}])");
  CHECK(end_of(rules, {"/a"}) == "/a /b /b");
}

TEST_CASE("maps: a redirect without an entry is not found") {
  const auto rules = rules_from(R"(
    maps.to = {of = "{path}", exact = {"/a" = "/b"}}
    routes = [{prefix = "/", redirect = "{map.to}"}])");
  CHECK(end_of(rules, {"/a"}) == "to /b");
  CHECK(walked_request{rules, {"/c"}}.walk.redirect().status == 404);
}

TEST_CASE("maps: mistakes are named") {
  for (const auto& each : std::vector<std::pair<std::string, std::string>>{
         {"routes = [{prefix = '/', text = '{map.a}'}]", "no table [maps.a]"},
         {"routes = [{prefix = '/', unless = {'{map.a}' = 'x'}, text = ''}]",
          "no table [maps.a]"},
         {"maps.a.of = '{map.b}'", "no table [maps.b]"},
         {"maps.a.of = '{map.b}{map.b}'\nmaps.b = {of = '', default = '{map.a}'}",
          "reads itself"},
         {"routes = [{pcre = '~* ^/a', status = 403}]", "without the ~"},
         {"maps.a = {of = '', patterns = [['~^/a', '']]}", "without the ~"},
         {"maps.a = {of = '', exact = {'~^/a' = ''}}", "belongs into patterns"},
         {"maps.a = {of = '', patterns = [['(a)', '/$1']]}", "write {1}"},
         {"maps.a = {of = '{path}', exact = {'/a?b' = ''}}", "a path has no query"},
         {"maps.a.of = '$uri'", "must be a template"},
         {"maps.a = {of = '', exact = {a = '', A = ''}}", "this key twice"},
         {"maps.a = {of = '', patterns = ['a', 'b']}", "a list of pairs"},
         {"maps.a = {of = '', patterns = [['a', '{1}']]}", "these parentheses"},
         {R"(maps.a = {of = '', default = "a\nb"})", "one line"}}) {
    CAPTURE(each.first);
    const auto rules = front::parse_front_rules(each.first, "f");
    REQUIRE_FALSE(rules);
    CHECK(sentence_of(rules.error()).find(each.second) != std::string::npos);
  }
}

TEST_CASE("maps: viewers see neither keys nor values") {
  CHECK(
    front::without_field_values(
      R"(maps.a.exact = {key='v', "k\"=" = "v", 'k\' = 'v', "" = 'v'})")
    == R"(maps.a.exact = {"***1"="***", "***2" = "***", "***3" = "***", "***4" = "***"})");
}

TEST_CASE("maps: the path in a key may be percent-encoded") {
  const auto rules = rules_from(R"(
    maps.a = {of = "{path}", exact = {"/a%20b" = "1", "/c%3F" = "2", "/9%" = "3"}}
    maps.b = {of = "{host}{path}{?query}", exact = {"a.test/a%20b?q=%20" = "4"}}
    maps.c = {of = "{target}", exact = {"/a%20b" = "5"}}
    routes = [{prefix = "/", text = "{map.a}{map.b}{map.c}"}])");
  CHECK(end_of(rules, {"/a%20b"}) == "15");
  CHECK(end_of(rules, {"/c%3f"}) == "2");
  CHECK(end_of(rules, {"/9%25"}) == "3");
  CHECK(end_of(rules, {"/a%20b?q=%20"}) == "14");
}

TEST_CASE("maps: a request has one id, also in a map") {
  const auto rules = rules_from(R"(maps.a = {of = "", default = "{request_id}"}
    routes = [{prefix = "/", text = "{map.a}{request_id}"}])");
  const auto both = end_of(rules, {});
  REQUIRE(both.size() == 64);
  CHECK(both.substr(0, 32) == both.substr(32));
  CHECK(end_of(rules, {}) != both);
}

} // namespace
} // namespace troupe::router
