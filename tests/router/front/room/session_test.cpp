#include "router/front/room/ticket.hpp"

#include <initializer_list>
#include <string>
#include <string_view>

#include <doctest/doctest.h>

namespace troupe::router {
using namespace troupe::router::front;

namespace {

std::string session_in(
  std::initializer_list<std::string_view> cookies, std::string_view name = "sid") {
  auto head = request_head{};
  head.fields.push_back({{}, "Other", "sid=other", {}});
  for (const auto x : cookies)
    head.fields.push_back({{}, "Cookie", x, {}});
  return session_of(head, name);
}

TEST_CASE("room session: other cookies do not matter") {
  CHECK(session_in({"x=1; sid=a; sid2=b; sid"}) == "a");
  CHECK(session_in({"x=1; sid="}).empty());
  CHECK(session_in({"=a; sid=a"}, "").empty());
}

TEST_CASE("room session: a second value cannot hide behind the first") {
  CHECK(session_in({"sid=a; sid=b"}) == "a;b");
  CHECK(session_in({"sid=a", "sid=b"}) == "a;b");
  CHECK(session_in({"sid=a;\tSID = b"}) == "a;b");
}

} // namespace
} // namespace troupe::router
