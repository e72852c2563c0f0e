#include "actors/base/containers.hpp"
#include "router/front/routes/explain.hpp"
#include "tests/router/front/routes/site_world.hpp"

#include <string>
#include <vector>

#include <fmt/format.h>

namespace troupe::router {
using namespace troupe::router::front;

namespace {

front::rules beside_open_route(const std::string& routes, bool like_nginx) {
  return rules_from(
    "limits.few.rate = '1/s'\nrooms.sale.admit = '1/s'\n[[sites]]\nlike_nginx = "
    + std::string{like_nginx ? "true" : "false"}
    + "\nroutes = [{prefix = '/', group = 'g'}, {exact = '/no', status = 403}, " + routes
    + "]");
}

TEST_CASE("route_guards: no reading of a path passes a guard") {
  for (const std::string guard :
       {"group = 'g', deny = 'all'", "status = 404", "text = 'no'", "redirect = '/login'",
        "group = 'g', passwords = 'p'", "group = 'g', limits = 'few'",
        "group = 'g', rate_max = 1", "group = 'g', room = 'sale'",
        "group = 'g', https_only = true", "go_to = '/no'"})
    for (const auto like_nginx : {false, true}) {
      const auto rules = beside_open_route(
        fmt::format(
          R"({{regex = '^/up/.*\.php$', {0}}}, {{prefix = '/admin/', {0}}},
             {{prefix = '/if/', when = {{'{{path}}' = 'x$'}}, {0}}},
             {{regex = '^/old(/.*)', go_to = '{{1}}'}})",
          guard),
        like_nginx);
      const auto guarded = end_of(rules, {"/admin/"}).substr(0, 3);
      REQUIRE_FALSE(guarded.starts_with('/'));
      for (const std::string path :
           {"/up/a;b.php", "/up/a%3Bb.php", "/up/a.php;b", "/up;a/b.php", "/admin;a/",
            "/;a/admin/", "/;a%2Fb/admin/", "/a/../admin%3Bb/", "/if/a;x", "/if/x;a",
            "/old/up/a;b.php", "/old/admin%3Bb/", "/admin\\a", "/a/..%5Cadmin/"}) {
        const auto end = end_of(rules, {path});
        INFO(guard, " ", like_nginx, " ", path, " ", end);
        CHECK((end == "400" || end.starts_with(guarded)));
      }
      for (const auto* path : {"/cart;jsessionid=1", "/a;b/c", "/admin%3Ba/", "/a%5Cb"})
        CHECK(end_of(rules, {path}) == path);
    }
}

TEST_CASE("route_guards: parameters do not lead into the exception from a guard") {
  const auto rules = rules_from(R"([[sites]]
    passwords = "p"
    routes = [{prefix = "/", group = "g"}, {prefix = "/public/", group = "g", passwords = ""},
      {prefix = "/other/", group = "g", passwords = "q"}])");
  CHECK(end_of(rules, {"/public;admin/x"}) == "401");
  CHECK(end_of(rules, {"/;admin/public/x"}) == "401");
  CHECK(end_of(rules, {"/other;a/x"}) == "400");
  CHECK(end_of(rules, {"/public/x;a"}) == "/public/x;a");
  const auto steps = *explain_request(rules, {"http://a/other;a/x"});
  REQUIRE(steps.size() == 4);
  CHECK(steps[1] == explained_step{"reading", "/other/x: prefix = '/other/' at f:5"});
  CHECK(steps[2] == explained_step{"reading", "/other;a/x: prefix = '/' at f:4"});
}

TEST_CASE("route_guards: only a session may lack a route as it is written") {
  for (const std::string site : {"", "[[sites]]\n"}) {
    const auto rules = rules_from(site + R"(routes = [{exact = "/cart", group = "g"},
      {prefix = "/public/", group = "g"}, {regex = '\.css$', group = "g"}])");
    CHECK(end_of(rules, {"/cart;jsessionid=1"}) == "/cart;jsessionid=1");
    CHECK(end_of(rules, {"/;admin/public/x"}) == "404");
    CHECK(end_of(rules, {"/secret;.css"}) == "404");
  }
}

TEST_CASE("route_guards: a client that both routes admit passes") {
  const auto rules = beside_open_route(
    "{regex = 'php$', group = 'g', allow = '10.0.0.0/8', body_max = '1 B'}", false);
  CHECK(end_of(rules, {"/a;b.php"}) == "/a;b.php");
  CHECK(end_of(rules, {.target = "/a;b.php", .client = "11.0.0.1"}) == "403");
  CHECK(
    end_of(rules, {.target = "/a;b.php", .fields = "Content-Length: 2\r\n"}) == "413");
}

TEST_CASE("route_guards: no reading leads past the guard of an index file") {
  const auto rules = rules_from(R"([[sites]]
    like_nginx = true
    routes = [{prefix = "/", root = "/d", try = ["{path}", "{path}/"], go_to = "@app"},
      {name = "app", group = "g"}, {exact = "/docs/index.html", status = 403},
      {exact = "/own/index.html", group = "g", internal = true},
      {exact = "/index.html", root = "/d"}])");
  CHECK(end_of(rules, {"/docs;a/"}) == "400");
  CHECK(end_of(rules, {"/docs/;jsessionid=1"}) == "400");
  for (const auto* path : {"/docs;a/b", "/other;a/", "/own;a/", "/;jsessionid=1"})
    CHECK(end_of(rules, {path}) == path);
}

TEST_CASE("route_guards: a guard for a kind of file lets a session into a folder") {
  const auto rules = rules_from(R"([[sites]]
    like_nginx = true
    routes = [{prefix = "/", root = "/d", index = ["index.php"], error_pages.404.go_to = "@app"},
      {name = "app", group = "g"}, {regex = 'php$', status = 404}])");
  CHECK(walked_request{rules, {"/shop;a/"}}.refusal.status == 400);
  CHECK_FALSE(walked_request{rules, {"/shop/;jsessionid=1"}}.refusal);
}

TEST_CASE(
  "route_guards: a request keeps the values of maps from conditions that have failed") {
  const auto rules = rules_from(R"(maps.a = {of = "{path}", exact = {"/x" = "a"}}
    maps.b = {of = "{path}", exact = {"/x" = "b"}}
    routes = [{regex = 'x', when = {"{map.a}" = 'no'}, status = 403},
      {prefix = "/", when = {"{map.b}" = 'b'}, go_to = "/y"},
      {exact = "/y", text = "{map.a}{map.b}"}])");
  CHECK(end_of(rules, {"/x"}) == "ab");
}

TEST_CASE("route_guards: explain names the body limit of another reading") {
  const auto rules
    = beside_open_route("{prefix = '/s/', group = 'g', body_max = '10 B'}", true);
  CHECK(has_element(
    *explain_request(rules, {"http://a/s;x/f"}),
    explained_step{
      "check", "413 for a body above 10 B, the limit of another reading of the path"}));
}

TEST_CASE("route_guards: no reading leads past an internal route") {
  const auto rules
    = beside_open_route("{regex = 'php$', group = 'g', internal = true}", false);
  CHECK(end_of(rules, {"/a;b.php"}) == "404");
  CHECK(end_of(rules, {"/a.php;b"}) == "404");
}

TEST_CASE("route_guards: error pages, keys of limits and other servers count, too") {
  const auto rules = rules_from(R"(groups.h.servers = ["c:1"]
    maps.k = {of = "{path}", exact = {"/a/login" = "1"}}
    rooms.r.admit = "1/s"
    limits.l = {key = "{map.k}", rate = "1/s", count_empty = false}
    routes = [{prefix = "/", root = "/d", error_pages.404.go_to = "@app"},
      {name = "app", group = "g", new_path = "/in{path}"}, {prefix = "/admin/", status = 403},
      {prefix = "/a/", group = "g", limits = "l", room = "r"}, {exact = "/a/cart", group = "h"}])");
  for (const auto* path : {"/admin%3Bx/", "/a/login;x", "/a/cart;x"})
    CHECK(end_of(rules, {path}) == "400");
  CHECK(end_of(rules, {"/a/other;x"}) == "gate");
}

TEST_CASE("route_guards: a route can match a semicolon") {
  CHECK(
    end_of(beside_open_route("{regex = ';', status = 403}", false), {"/x;y"}) == "403");
  const auto rules
    = beside_open_route("{prefix = '/a;v=2', group = 'g', new_prefix = '/b'}", false);
  CHECK(end_of(rules, {"/a;v=2/c"}) == "/b/c");
}

TEST_CASE("route_guards: like_nginx lets the path as it is written choose") {
  const auto* route = "{exact = '/a', group = 'g', new_path = '/b'}";
  CHECK(end_of(beside_open_route(route, false), {"/a;s=1"}) == "/b;s=1");
  CHECK(end_of(beside_open_route(route, true), {"/a;s=1"}) == "/a;s=1");
}

TEST_CASE("route_guards: files and servers do not get each other's paths") {
  CHECK(
    end_of(beside_open_route("{prefix = '/up/', root = '/d'}", true), {"/up;a/b.jsp"})
    == "400");
  const auto rules
    = rules_from("routes = [{prefix = '/', root = '/d'}, {regex = 'php$', group = 'g'}]");
  CHECK(walked_request{rules, {"/a;b.php"}}.walk.candidates().empty());
  CHECK(end_of(rules, {"/a.php;s=1"}) == "/a.php;s=1");
}

TEST_CASE("route_guards: a new path is no third reading") {
  const auto rules = beside_open_route(
    R"({regex = '^/a/.*php$', status = 403}, {regex = '^/a/(.*)', group = 'g', new_path = '/a/{1}'},
       {prefix = '/b/', group = 'g', new_prefix = '/'}, {prefix = '/b/in/', status = 403})",
    false);
  CHECK(end_of(rules, {"/a;x/b;c.php"}) == "/a/b");
  CHECK(end_of(rules, {"/b/in%3Bx/"}) == "400");
}

TEST_CASE("route_guards: a request carries the limits of all readings") {
  for (const std::string like_nginx : {"false", "true"}) {
    const auto rules = rules_from(R"(
      limits = {all.rate = "9/s", login.rate = "1/s", page = {key = "{path}", rate = "1/s"}}
      [[sites]]
      routes = [{prefix = "/", group = "g", limits = "all"},
        {exact = "/login", group = "g", limits = "login"}, {exact = "/in", go_to = "/login"},
        {exact = "/page", group = "g", limits = "page"}]
      like_nginx = )" + like_nginx);
    for (const auto* path : {"/login;jsessionid=1", "/in;jsessionid=1"}) {
      const auto x = walked_request{rules, {path}};
      CHECK_FALSE(x.refusal);
      CHECK(x.walk.carried_limits() == std::vector<std::string>{"all", "login"});
    }
    CHECK(walked_request{rules, {"/a;s=1"}}.walk.carried_limits().empty());
    CHECK(end_of(rules, {"/page;s=1"}) == "400"); // Each session would be another key.
  }
}

} // namespace
} // namespace troupe::router
