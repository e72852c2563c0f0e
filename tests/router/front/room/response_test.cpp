#include "router/front/room/response.hpp"
#include "router/front/routes/response_fields.hpp"
#include "tests/router/front/routes/site_world.hpp"

#include <string>
#include <string_view>

#include <doctest/doctest.h>

namespace troupe::router {
using namespace troupe::router::front;

namespace {

bool has_part(const std::string& text, std::string_view part) {
  return text.find(part) != std::string::npos;
}

TEST_CASE("room_response: a program gets its position as JSON") {
  const auto x
    = response_of_room("sale", {room_outcome::waiting, "t", 1234, 834, 4.2}, {});
  CHECK(x.answer->status == 503);
  CHECK(
    x.answer->body
    == R"({"room":"sale","state":"waiting","number":1234,"position":834,"wait_seconds":5})"
       "\n");
  CHECK(
    x.fields
    == "Set-Cookie: troupe-room-sale=t; Path=/; Max-Age=2592000; HttpOnly; SameSite=Lax\r\n"
       "Cache-Control: no-store\r\nTroupe-Room: sale\r\nRetry-After: 4\r\n");
}

TEST_CASE("room_response: a browser gets a page that refreshes itself") {
  const auto x = response_of_room(
    "sale", {room_outcome::waiting, "t", 9, 1'234'567, 600},
    {.wants_page = true, .is_encrypted = true});
  CHECK(has_part(x.answer->body, R"(<meta http-equiv="refresh" content="20">)"));
  CHECK(has_part(x.answer->body, ">1,234,567<"));
  CHECK(has_part(x.answer->body, "About 10 minutes"));
  CHECK(has_part(x.fields, "; Secure\r\n"));
}

TEST_CASE("room_response: an outage leaves the cookie alone") {
  const auto x = response_of_room("sale", {}, {});
  CHECK(has_part(x.answer->body, R"("state":"unavailable","number":null)"));
  CHECK(!has_part(x.fields, "Set-Cookie"));
}

TEST_CASE("room_response: a route neither makes a pass cacheable nor moves its cookie") {
  const auto rules = rules_from(
    "[[routes]]\nprefix = '/'\ngroup = 'g'\nexpires = '1 h'\ncookie_path = {'/' = '/b/'}");
  const auto x = walked_request{rules, {"/"}};
  const auto fields = edit_response(
    *x.walk.route(), x.walk.info(), {200, true},
    response_of_room("sale", {room_outcome::admitted, "t", 1}, {}).fields);
  CHECK(has_part(fields, "Cache-Control: no-store\r\n"));
  CHECK(!has_part(fields, "max-age=3600"));
  CHECK(has_part(fields, "Path=/;"));
}

TEST_CASE("room_response: an own page gets the position and the wait") {
  const auto* page
    = "p{top:0}{state} {position} {position} {wait_seconds} {wait_minutes}{";
  CHECK(
    filled_room_page(page, {room_outcome::waiting, "t", 9, 7, 60.5})
    == "p{top:0}waiting 7 7 61 2{");
  CHECK(filled_room_page(page, {}) == "p{top:0}unavailable ? ? 2 1{");
}

} // namespace
} // namespace troupe::router
