#include "router/front/routes/explain.hpp"
#include "router/front/routes/own_answer.hpp"
#include "router/front/routes/passwords.hpp"
#include "tests/router/front/routes/site_world.hpp"

#include <vector>

namespace troupe::router {
using namespace troupe::router::front;

namespace {

TEST_CASE("route_walk: a rewritten target is encoded, and keeps query and session") {
  const auto rules = rules_from(R"(routes = [
    {prefix = "/", group = "g"},
    {prefix = "/store/", new_prefix = "/my shop/", group = "g"},
    {prefix = "/raw/", new_path = "/v1{target}", raw_path = true, group = "g"},
    {prefix = "/cut", new_prefix = "/in/", group = "g"},
    {regex = '^/item/(\d+)$', new_path = '/item.jsp?id=\1', group = "g"},
    {regex = '^/find/(.*)$', new_path = '/s?q={1}?', group = "g"},
    {regex = '^/user/(.*)$', new_path = '/people/{1}', group = "g"}])");
  const auto target = [&](const char* sent) {
    return walked_request{rules, {sent}}.walk.target_for_server().value_or("none");
  };
  CHECK(target("/a//%62?c") == "/a//%62?c");
  CHECK(target("/a/../%7C%7B?c") == "/%7C%7B?c");
  CHECK(target("/store/%E5%95%86%22.txt?x=%41") == "/my%20shop/%E5%95%86%22.txt?x=%41");
  CHECK(target("/raw/a%2Fb//c?d") == "/v1/raw/a%2Fb//c?d");
  CHECK(target("/a/..%2Fraw/") == "none");
  CHECK(target("/cut../x") == "none");
  CHECK(target("/item/42?x=1") == "/item.jsp?id=42&x=1");
  CHECK(target("/item/42;jsessionid=1") == "/item.jsp;jsessionid=1?id=42");
  CHECK(target("/find/a%26b=c%20+?x=1") == "/s?q=a%26b=c%20%2B");
  CHECK(target("/user/a;jsessionid=1") == "/people/a;jsessionid=1");
  CHECK(target("/user/%D6%D0%3F") == "/people/%D6%D0%3F");
}

TEST_CASE("route_walk: go_to finds another route, but not for ever") {
  const auto rules = rules_from(R"([[sites]]
    routes = [
      {regex = '^/old/(.*)', first = true, go_to = "/{1}"},
      {prefix = "/in/", internal = true, group = "g"},
      {prefix = "/app", go_to = "@app"}, {name = "app", group = "g"},
      {prefix = "/loop", go_to = "/loop"}])");
  const auto follow = [&](const char* sent) {
    auto x = walked_request{rules, {sent}};
    while (!x.refusal && !x.walk.route()->go_to.empty())
      x.refusal = x.walk.go_to(x.walk.route()->go_to);
    return x.refusal || x.walk.route()->group.empty() ? x.outcome()
                                                      : *x.walk.target_for_server();
  };
  CHECK(follow("/in/a") == "404");
  CHECK(follow("/old/in/a%20b?x") == "/in/a%20b?x");
  CHECK(follow("/old/old/in/a") == "404");
  CHECK(follow("/app/%61?x") == "/app/%61?x");
  CHECK(follow("/loop") == "500");
}

TEST_CASE("route_walk: go_to can keep double slashes") {
  const auto rules = rules_from(R"([[sites]]
    routes = [{prefix = "/", group = "g"}, {prefix = "/loop", go_to = "/{path}"},
      {prefix = "/userContent", go_to = "/{path}", normalize_go_to = false}])");
  CHECK(end_of(rules, {"/userContent/a%20b?c"}) == "//userContent/a%20b?c");
  CHECK(end_of(rules, {"/loop"}) == "500");
}

TEST_CASE("route_walk: like_nginx follows nginx for folders and dropped bodies") {
  const auto rules = rules_from(R"([[sites]]
    like_nginx = true
    routes = [{prefix = "/", group = "g", body_max = "1 B"}, {prefix = "/a", directory = "/d/"},
      {prefix = "/b/", root = "/d", try = "{path}/", status = 403},
      {prefix = "/b/c/", root = "/d", status = 403},
      {exact = "/to", go_to = "/{query}", normalize_go_to = false}])");
  CHECK(walked_request{rules, {"/a"}}.walk.candidates().at(0).file == "/d//.");
  CHECK(walked_request{rules, {"/b/"}}.walk.go_to_index("/b/index.html").has_value());
  CHECK_FALSE(walked_request{rules, {"/b/c;x/"}}.refusal);
  CHECK(end_of(rules, {"/to?%61"}) == "/%2561");
  for (const std::string path : {"/a", "/"}) {
    auto x = walked_request{
      rules, {.target = path, .method = "PUT", .fields = "Content-Length: 2\r\n"}};
    CHECK(x.walk.refuses_folders());
    x.head.body_bytes = 0;
    REQUIRE_FALSE(x.walk.go_to_page("/page", 413));
    CHECK(x.walk.screen().status == (path == "/a" ? 413 : 0));
  }
}

TEST_CASE("route_walk: a first route can guard later paths, too") {
  const auto rules = rules_from(R"([[sites]]
    routes = [{regex = 'html$', first = true, again = true, status = 403},
      {prefix = "/", group = "g"}, {exact = "/a", go_to = "/x.html"},
      {exact = "/b", go_to = "/x.html", skip_first = true}])");
  CHECK(end_of(rules, {"/a"}) == "403");
  CHECK(end_of(rules, {"/b"}) == "/x.html");
  auto folder = walked_request{rules, {"/"}};
  REQUIRE(folder.walk.go_to_index("/index.html").has_value());
  CHECK(folder.outcome() == "403");
}

TEST_CASE("route_walk: a decoded redirect gets no line break and no other host") {
  const auto rules = rules_from(R"(routes = [
    {prefix = "/", redirect = "{argument.r}", decode_redirect = true},
    {prefix = "/own", redirect = "/{argument.r}", decode_redirect = true}])");
  CHECK(end_of(rules, {"/?r=http%3A%2F%2Fb%2F%3Fc%3D"}) == "to http://b/?c%3D");
  CHECK(end_of(rules, {"/?r=%0D%0A%25%E4%00%4"}) == "to %0D%0A%25%E4%00%4");
  CHECK(end_of(rules, {"/own?r=%2F%5Cb"}) == "to /b");
}

TEST_CASE("route_template: cookies and fields are read as nginx reads them") {
  const auto rules = rules_from(R"([[sites]]
    like_nginx = true
    routes = [{prefix = "/", text = "{cookie.role}{user}{has_field.X-B}{field.user-agent}"},
      {prefix = "/all", text = "{field.cookie} {field.x-a}"}])");
  for (const std::string line :
       {"role = banned", "a=1, ROLE=banned; b", "roles=1;role=banned",
        "role; role=x; role=banned", "a=1\r\nCookie: role=banned"})
    CHECK(end_of(rules, {.fields = "Cookie: " + line + "\r\n"}) == "banned");
  CHECK(end_of(rules, {.fields = "x-b:\r\n"}) == "1");
  for (const std::string login : {"YW5uOg==", "YW5uOg", "YW5uOh==x"})
    CHECK(end_of(rules, {.fields = "Authorization: Basic " + login + "\r\n"}) == "ann");
  CHECK(end_of(rules, {.fields = "User_Agent: a\r\nUser-Agent: b\r\n"}) == "b");
  CHECK(
    end_of(rules, {.target = "/all", .fields = "Cookie: a\r\nX_A: 1\r\nCookie: b\r\n"})
    == "a; b 1");
}

TEST_CASE("route_walk: files are looked for below their folder only") {
  const auto rules = rules_from(R"([[sites]]
    routes = [
      {prefix = "/", root = "/srv", try = ["{path}", "{path}/", "/{argument.f}", "/index.html"]},
      {prefix = "/img", directory = "/pics"}])");
  const auto files = [&](const char* sent) {
    auto result = std::string{};
    for (const auto& x : walked_request{rules, {sent}}.walk.candidates())
      result += x.file + (x.is == file_candidate::kind::folder ? "(folder) " : " ");
    return result;
  };
  CHECK(files("/a?f=b%20c") == "/srv//a /srv//a(folder) /srv//b c /srv//index.html ");
  CHECK(files("/a?f=%2E./x") == "/srv//a /srv//a(folder) /srv//index.html ");
  CHECK(files("/img/a") == "/pics//a ");
  CHECK(files("/img../a").empty());
}

TEST_CASE("route_walk: an open route gives away nothing of a closed one") {
  const auto rules = rules_from(R"(routes = [
    {prefix = "/s", directory = "/d"}, {prefix = "/s/docs/", status = 403},
    {prefix = "/api", group = "g", new_prefix = "/"}, {prefix = "/api/admin/", status = 403},
    {regex = '\.sql$', status = 403}, {exact = "/s/in/index.html", root = "/d", deny = "all"}])");
  for (const auto* path : {"/sdocs/a", "/s./docs/a", "/apiadmin/x"})
    CHECK(walked_request{rules, {path}}.walk.screen().status == 404);
  for (const auto* path : {"/sother/a", "/s/a", "/apix"})
    CHECK_FALSE(walked_request{rules, {path}}.walk.screen());
  CHECK(end_of(rules, {"/s/d;1.sql"}) == "403");
  CHECK(walked_request{rules, {"/s/d;1.txt"}}.walk.candidates().size() == 1);
  auto folder = walked_request{rules, {"/s/in/"}};
  REQUIRE(folder.walk.go_to_index("/s/in/index.html").has_value());
  CHECK(folder.walk.screen().status == 403);
}

TEST_CASE("route_walk: the smallest network decides, and may replace the password") {
  const auto rules = rules_from(R"([[sites]]
    allow = ["10.0.0.0/8", "2001:db8::/32"]
    deny = ["10.1.0.0/17"]
    routes = [
      {prefix = "/", text = ""}, {prefix = "/open", deny = "10.0.0.9", text = ""},
      {prefix = "/either", passwords = "p", allow_suffices = true, text = ""}])");
  const auto status = [&](const char* path, const char* client) {
    const auto x = walked_request{rules, {.target = path, .client = client}};
    return x.walk.screen()           ? x.walk.screen().status
           : x.walk.needs_password() ? 401U
                                     : 200U;
  };
  CHECK(status("/", "10.1.128.0") == 200);
  CHECK(status("/", "10.1.127.255") == 403);
  CHECK(status("/", "11.0.0.1") == 403);
  CHECK(status("/", "2001:db8::1") == 200);
  CHECK(status("/open", "11.0.0.1") == 200);
  CHECK(status("/open", "10.0.0.9") == 403);
  CHECK(status("/either", "10.0.0.1") == 200);
  CHECK(status("/either", "11.0.0.1") == 401);
}

TEST_CASE("route_template: each value is encoded for its place") {
  const auto rules = rules_from(R"(routes = [{regex = '^/x(.*)', text = ""}])");
  const auto x = walked_request{
    rules,
    {.target = "/x/e.test%0D%0A%22%3C&?a=%41",
     .host = "A.test:81",
     .fields = "X-Forwarded-For: 1.1.1.1\r\nAuthorization: Basic YQ0KYjpj\r\n"}};
  const auto expand = [&](const char* text, template_place where) {
    return route_template{text}.expand(x.walk.info(), where);
  };
  using place = template_place;
  CHECK(
    expand(
      "{scheme} {host} {port} {field.Host} {method} {client} {trace} {?query}",
      place::field)
    == "http a.test 80 A.test:81 GET 10.0.0.7 7f ?a=%41");
  CHECK(expand("{forwarded_for}", place::field) == "1.1.1.1, 10.0.0.7");
  CHECK(expand("{1} {user}", place::field) == "/e.test%0D%0A%22%3C& a%0D%0Ab");
  CHECK(
    expand("/{1}?b={1}", place::url) == "/e.test%0D%0A%22%3C&?b=/e.test%0D%0A%22%3C%26");
  CHECK(expand("<b>{1}", place::html) == "<b>/e.test\r\n&#34;&#60;&#38;");
  CHECK(
    expand(R"({"a": "{1}"})", place::json) == R"({"a": "/e.test\u000d\u000a\u0022<&"})");
  CHECK(expand("{{host} {} {a b} {hots}", place::plain) == "{host} {} {a b} {hots}");
  CHECK(route_template{"{{host} {a b} {hots}"}.unknown_name() == "hots");
}

TEST_CASE("passwords: all hashes of htpasswd are known") {
  const auto file
    = std::string{"\xEF\xBB\xBF"} + R"(apr:$apr1$nO6Y8cJQ$XhOUXrx47JaTiDYc8JQYA1:a comment
long:$apr1$cgBtl2kI$Xk.Fyo5WiOHdaLLM1CpCq.
bcrypt:$2y$04$abcdefghijklmnopqrstuu2r9OfJnfCsdneAXAGHnS4UpFFP8WIrW
sha512:$6$s$0ONk7Cb6vQHj.WRVKbGZ0Y86yhuLam11L92a6wziCUwhPAmO1YdgYIoxpvS.wNpwTsZveSEo7dJ07No6GUEhX0
sha:{SHA}5en6G6MezRroT3XKqkdPOmY/BfQ=
ssha:{SSHA}gVK8WC9YyFT1gMsQHTGCgT3sSv5zYWx0
plain:{PLAIN}secret
#off:{PLAIN}secret
empty:
)";
  for (const auto* user : {"apr", "long", "bcrypt", "sha512", "sha", "ssha", "plain"}) {
    const auto name = std::string{user};
    CAPTURE(name);
    const auto password
      = std::string{name == "long" ? "a secret of more than 16 bytes" : "secret"};
    CHECK(has_password(file, {name, password}));
    CHECK_FALSE(has_password(file, {name, password + "s"}));
    CHECK_FALSE(has_password(file, {name, ""}));
  }
  CHECK(problem_of_passwords("a:$1$x\n").empty());
  CHECK(problem_of_passwords("a:$1$x\nann:pw\n")
          .starts_with("has a password without a hash"));
  for (const auto* user : {"#off", "empty", "nobody"}) {
    CHECK_FALSE(has_password(file, {user, "secret"}));
    CHECK_FALSE(has_password(file, {user, ""}));
  }
}

TEST_CASE("explain_request: names the site, the route, and what the server gets") {
  const auto rules = rules_from(R"([[sites]]
hosts = ["a.test"]
[[sites.routes]]
prefix = "/api/"
methods = ["POST"]
status = 403
[[sites.routes]]
prefix = "/api/"
group = "g"
new_prefix = "/v1/"
request_fields = {X-Client = "{client}"})");
  const auto steps = explain_request(rules, {"http://a.test/api/\xc3\xa4?x#y"});
  REQUIRE(steps);
  CHECK(
    *steps
    == std::vector<explained_step>{
      {"site", "a.test at f:2"},
      {"path", "/api/%C3%A4"},
      {"left_out", "prefix = '/api/' at f:4: a condition does not hold"},
      {"route", "prefix = '/api/' at f:8: the longest prefix, and no expression matches"},
      {"group", "g"},
      {"server", "GET /v1/%C3%A4?x"},
      {"field", "X-Client: 127.0.0.1"}});
  CHECK(explain_request(rules, {"http://a.test/api/", "post"})->back().text == "403");
  CHECK(explain_request(rules, {"https://b.test"})->back().text == "404");
  for (const auto* url :
       {"a.test/api", "ftp://a.test/", "http://a b/", "http://a:99999/"})
    CHECK_FALSE(explain_request(rules, {url}));
}

TEST_CASE("route_walk: only the page for a 413 forgets a body that is too large") {
  const auto rules = rules_from(
    "[[sites]]\nlike_nginx = true\nbody_max = '1 B'\nroutes = [{prefix = '/', group = 'g'}]");
  for (const auto status : {413U, 404U, 503U}) {
    auto x = walked_request{rules, {.method = "PUT", .fields = "Content-Length: 2\r\n"}};
    x.head.body_bytes = 0;
    REQUIRE_FALSE(x.walk.go_to_page("/page", status));
    CHECK(x.walk.screen().status == (status == 413 ? 0 : 413));
  }
}

} // namespace
} // namespace troupe::router
