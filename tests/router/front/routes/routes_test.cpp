#include "router/front/routes/path.hpp"
#include "router/front/routes/route_finder.hpp"

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::router {
namespace {

using match = front_route::match;

front_route route(std::string host, match how, std::string location) {
  auto result = front_route{};
  result.host = std::move(host);
  result.how = how;
  result.location = std::move(location);
  return result;
}

TEST_CASE("front routes: exact comes before patterns, and patterns before prefixes") {
  const auto table = route_finder::make(
    {route("", match::prefix, "/"), route("", match::prefix, "/static/"),
     route("", match::prefix, "/static/a"), route("", match::regex, "\\.php$"),
     route("", match::regex, "^/static/a.*p$"),
     route("", match::exact, "/static/b.php")});
  REQUIRE(table);
  const auto find = [&](std::string_view path) { return table->find("any", path); };
  CHECK(find("/") == 0);
  CHECK(find("/static") == 0);
  CHECK(find("/static/") == 1);
  CHECK(find("/static/b") == 1);
  CHECK(find("/static/ab") == 2);
  CHECK(find("/static/a.php") == 3); // The first pattern, not the longest.
  CHECK(find("/static/ap") == 4);
  CHECK(find("/static/b.php") == 5);
}

TEST_CASE("front routes: the most exact host wins, and its routes alone count") {
  const auto table = route_finder::make(
    {route("", match::prefix, "/"), route("Shop.example", match::prefix, "/buy"),
     route("*.example", match::prefix, "/"), route("*.eu.example", match::prefix, "/")});
  REQUIRE(table);
  CHECK(table->find("shop.example:80", "/buy") == 1);
  CHECK(table->find("SHOP.EXAMPLE.", "/buy") == 1);
  CHECK(table->find("shop.example", "/") == route_finder::none);
  CHECK(table->find("a.b.example", "/") == 2);
  CHECK(table->find("a.b.eu.example", "/") == 3);
  CHECK(table->find("example", "/") == 0);
  CHECK(table->find("[::1]:80", "/") == 0);
  CHECK(table->find("", "/") == 0);
}

TEST_CASE("front routes: mistakes are named") {
  const auto reason = [](const std::vector<front_route>& routes) {
    const auto made = route_finder::make(routes);
    REQUIRE_FALSE(made);
    return render(made.error());
  };
  CHECK(
    reason({route("", match::regex, "(")}).find("'(' is no regular")
    != std::string::npos);
  CHECK(
    reason({route("a", match::prefix, "/x"), route("A", match::prefix, "/x")})
      .find("'/x'")
    != std::string::npos);
}

TEST_CASE("front path: a path has one form, however it is written") {
  const auto normal = [](std::string_view path) {
    auto space = std::string{};
    return std::string{normal_path(path, space).text};
  };
  CHECK(normal("/a/b.c") == "/a/b.c");
  CHECK(normal("/a//b/./c/") == "/a/b/c/");
  CHECK(normal("/a/../b") == "/b");
  CHECK(normal("/a/b/..") == "/a/");
  CHECK(normal("/%61%2Fb") == "/a/b");
  CHECK(normal("/a/%2e%2E/admin") == "/admin");
  CHECK(normal("/.well-known") == "/.well-known");
  for (const auto* path :
       {"/..", "/a/../..", "/%", "/%4", "/%4g", "/%00", "/%0a", "/a/..;/b", "/a/..;x=y/b",
        "/a/.;/b", "/a/%2e.%3B/b", "/;%2Fx/admin", "/%3bx%2f/admin"}) {
    CAPTURE(path);
    CHECK(normal(path).empty());
  }
}

TEST_CASE("front path: some servers do not see parameters") {
  auto space = std::string{};
  for (const auto& [given_path, bare] :
       std::vector<std::pair<std::string_view, std::string_view>>{
         {"/admin;x/", "/admin/"},
         {"/admin/;x=y", "/admin/"},
         {"/;x/admin", "/admin"},
         {"/a;x=1;y=2/b;z", "/a/b"},
         {"/;", "/"},
         {"/a/b", "/a/b"}}) {
    const auto& path = given_path;
    CAPTURE(path);
    CHECK(without_parameters(path, space) == bare);
  }
}

TEST_CASE("front path: a part of a path can lead to the folder above") {
  for (const auto* path : {"..", "../a", "a/..", "/a/../b", "..;/a"}) {
    CAPTURE(path);
    CHECK(goes_up(path));
  }
  for (const auto* path : {"", "/", "a", "..a/b", "a../b", ".../", "./a"}) {
    CAPTURE(path);
    CHECK_FALSE(goes_up(path));
  }
}

TEST_CASE("front path: encoding keeps the meaning of a path") {
  auto result = std::string{};
  append_encoded("/a b%c?d#e/\xc3\xa4", result);
  CHECK(result == "/a%20b%25c%3Fd%23e/\xc3\xa4");
  auto space = std::string{};
  CHECK(normal_path(result, space).text == "/a b%c?d#e/\xc3\xa4");
}

} // namespace
} // namespace troupe::router
