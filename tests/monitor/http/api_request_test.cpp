#include "monitor/http/api_request.hpp"

#include <doctest/doctest.h>

namespace troupe::monitor {

TEST_CASE("api_request: the path has the words and the query has the flags") {
  const auto x = read_api_request("traffic/mall.Inventory?minutes=5&force");
  REQUIRE(x);
  CHECK(x->words == std::vector<std::string>{"traffic", "mall.Inventory"});
  CHECK(x->flags == named_values{{"minutes", "5"}, {"force", ""}});
  CHECK_FALSE(x->may_change);
  CHECK(read_api_request("?")->words.empty());
  CHECK(read_api_request("members/")->words.size() == 1);
}

TEST_CASE("api_request: escapes become bytes, and a slash can be part of a word") {
  const auto x = read_api_request("providers/shop%2FB:1/a+b?name=a+b%26c%3d");
  REQUIRE(x);
  CHECK(x->words == std::vector<std::string>{"providers", "shop/B:1", "a+b"});
  CHECK(x->flags == named_values{{"name", "a b&c="}});
}

TEST_CASE("api_request: a wrong escape is refused") {
  for (const auto* text : {"get/%", "get/%4", "get/%zz", "get/a?x=%g0"}) {
    CAPTURE(text);
    const auto x = read_api_request(text);
    REQUIRE_FALSE(x);
    CHECK(x.error() == ec::invalid_argument);
  }
}

} // namespace troupe::monitor
