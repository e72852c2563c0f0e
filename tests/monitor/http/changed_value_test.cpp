#include "monitor/http/changed_value.hpp"

#include <doctest/doctest.h>

namespace troupe::monitor {

TEST_CASE("changed_value: an array of objects sends the rows that differ") {
  const auto* before = R"([{"a":1},{"a":2,"b":[{"c":"}]"}]},{"a":3}])";
  CHECK(
    change_between(before, R"([{"a":1},{"a":2,"b":[{"c":"\"}"}]},{"a":3},{"a":4}])")
    == R"("count":4,"rows":{"1":{"a":2,"b":[{"c":"\"}"}]},"3":{"a":4}})");
  CHECK(change_between(before, R"([{"a":1}])") == R"("count":1,"rows":{})");
  CHECK(change_between("[]", R"([{"a":1}])") == R"("count":1,"rows":{"0":{"a":1}})");
  CHECK(change_between(before, "[]") == R"("count":0,"rows":{})");
}

TEST_CASE("changed_value: any other value is sent as a whole") {
  CHECK(change_between(R"({"a":1})", R"({"a":2})") == R"("value":{"a":2})");
  CHECK(change_between("[1,2]", "[1]") == R"("value":[1])");
  CHECK(change_between(R"([{"a":1},2])", R"([{"a":1}])") == R"("value":[{"a":1}])");
  CHECK(change_between("", R"([{"a":1}])") == R"("value":[{"a":1}])");
}

} // namespace troupe::monitor
