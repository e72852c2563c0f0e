#include "router/front/routes/path.hpp"

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::router {
using namespace troupe::router::front;

namespace {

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
  CHECK(normal("/a%0Ab") == "/a\nb");
  CHECK(normal("/.well-known") == "/.well-known");
  for (const auto* path :
       {"/..", "/a/../..", "/%", "/%4", "/%4g", "/%00", "/a/..;/b", "/a/..;x=y/b",
        "/a/.;/b", "/a/%2e.%3B/b", "/a;%2F../admin"}) {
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
  CHECK(result == "/a%20b%25c%3Fd%23e/%C3%A4");
  auto space = std::string{};
  CHECK(normal_path(result, space).text == "/a b%c?d#e/\xc3\xa4");
}

} // namespace
} // namespace troupe::router
