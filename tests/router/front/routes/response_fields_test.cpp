#include "router/front/routes/response_fields.hpp"
#include "tests/router/front/routes/site_world.hpp"

#include <chrono>

namespace troupe::router {
using namespace troupe::router::front;

namespace {

std::string edited(
  const front::rules& rules, const char* path, std::string_view fields,
  unsigned status = 200) {
  const auto x = walked_request{rules, {path}};
  const auto& route = *x.walk.route();
  return edits_responses(route) ? edit_response(
           route, x.walk.info(), {status, true, wall_point{std::chrono::seconds{0}}},
           fields)
                                : std::string{fields};
}

TEST_CASE("response_fields: redirects and cookies of a server lead to public paths") {
  const auto routes = std::string{
    R"(routes = [
    {prefix = "/store/", new_prefix = "/shop/", group = "g", request_fields = {Host = "in:8080"}},
    {prefix = "/", new_prefix = "/app", group = "g"},
    {prefix = "/b/", group = "g", cookie_domain = {"in" = "{host}"}, cookie_path = {"/" = "/b/"},)"
    R"( rewrite_redirects = {"http://in/" = "/b/", "http://in/x/" = "https://x.test/"}}])"};
  const auto rules = rules_from("[[sites]]\n" + routes);
  const auto location = [&](const char* path, const std::string& url) {
    const auto line = edited(rules, path, "Location: " + url + "\r\n");
    return line.substr(10, line.size() - 12);
  };
  CHECK(
    location("/store/", "http://in:8080/shop/login?a") == "http://a.test/store/login?a");
  CHECK(location("/store/", "https://a.test/shop/") == "https://a.test/store/");
  CHECK(location("/store/", "/shop/login") == "/store/login");
  CHECK(location("/store/", "http://other/shop/login") == "http://other/shop/login");
  CHECK(
    location("/store/", "login?u=http://in:8080/shop/")
    == "login?u=http://in:8080/shop/");
  CHECK(location("/", "/app/e.test") == "/e.test");
  CHECK(location("/b/", "http://in/x/y") == "https://x.test/y");
  CHECK(location("/b/", "http://in/y") == "/b/y");
  CHECK(
    edited(rules, "/store/", "Refresh: 1; URL=/shop/a\r\n")
    == "Refresh: 1; URL=/store/a\r\n");
  CHECK(
    edited(rules, "/store/", "Set-Cookie: path=/shop/; Path=/shop; HttpOnly\r\n")
    == "Set-Cookie: path=/shop/; Path=/store; HttpOnly\r\n");
  CHECK(
    edited(rules, "/b/", "Set-Cookie: __Host-a=1; Path=/\r\n")
    == "Set-Cookie: __Host-a=1; Path=/\r\n");
  CHECK(
    edited(rules, "/b/", "Set-Cookie: a=1; domain=.IN; path=/c\r\n")
    == "Set-Cookie: a=1; domain=a.test; path=/b/c\r\n");
  CHECK(
    edited(rules_from(routes), "/store/", "Location: /shop/\r\n")
    == "Location: /shop/\r\n");
}

TEST_CASE("response_fields: a route sets, adds and inherits fields") {
  const auto rules = rules_from(R"([[sites]]
    response_fields = {Server = "", X-A = "site", X-B = "site"}
    add_response_fields = {Set-Cookie = ["b=1", "c=1"]}
    charset = "utf-8"
    [[sites.routes]]
    prefix = "/"
    group = "g"
    response_fields = {x-b = """
      one;
      two"""}
    add_success_fields = {X-Ok = "{scheme}"}
    expires = "1 h")");
  const auto sent
    = "server: s\r\nSet-Cookie: a=1\r\nExpires: 0\r\nContent-Type: text/css\r\n";
  const auto added
    = std::string{"X-A: site\r\nx-b: one; two\r\nSet-Cookie: b=1\r\nSet-Cookie: c=1\r\n"};
  CHECK(
    edited(rules, "/", sent)
    == "Set-Cookie: a=1\r\nContent-Type: text/css; charset=utf-8\r\n"
       "Expires: Thu, 01 Jan 1970 01:00:00 GMT\r\nCache-Control: max-age=3600\r\n"
         + added + "X-Ok: http\r\n");
  CHECK(edited(rules, "/", "Expires: 0\r\n", 502) == "Expires: 0\r\n" + added);
}

TEST_CASE(
  "response_fields: only whole texts are compressed, for clients that accept it") {
  const auto rules = rules_from("[[sites]]");
  const auto packs = [&](const std::string& fields, unsigned status = 200) {
    return is_compressible(rules.routes.front(), status, body_info{fields});
  };
  const auto html = std::string{"Content-Type: Text/HTML; charset=x\r\n"};
  CHECK(packs(html));
  CHECK(packs(html + "Content-Length: 1024\r\n"));
  CHECK_FALSE(packs(html + "Content-Length: 1023\r\n"));
  CHECK_FALSE(packs(html, 206));
  CHECK_FALSE(packs(html + "Content-Encoding: br\r\n"));
  CHECK_FALSE(packs(html + "Cache-Control: private, no-transform\r\n"));
  CHECK_FALSE(packs("Content-Type: text/event-stream\r\n"));
  CHECK_FALSE(packs("Content-Type: image/png\r\n"));
  const auto accepts = [&](const std::string& value) {
    return accepts_coding(
      walked_request{rules, {.fields = "Accept-Encoding: " + value + "\r\n"}}.head,
      "gzip");
  };
  CHECK(accepts("br, GZip"));
  CHECK(accepts("gzip; q=0.001"));
  CHECK_FALSE(accepts("br, gzip;q=0.0"));
  CHECK_FALSE(accepts("x-gzip"));
  CHECK(
    compressible_fields(
      "ETag: \"a\"\r\nContent-Length: 9\r\nAccept-Ranges: bytes\r\n", true)
    == "ETag: W/\"a\"\r\nVary: Accept-Encoding\r\nContent-Encoding: gzip\r\n");
  CHECK(
    compressible_fields("Vary: a, accept-encoding\r\n", false)
    == "Vary: a, accept-encoding\r\n");
}

} // namespace
} // namespace troupe::router
