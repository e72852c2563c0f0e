#include "router/redis/commands/dump.hpp"

#include <doctest/doctest.h>

using namespace troupe::router;

TEST_CASE("dump: a value comes back") {
  const auto hash = fields_and_values{{"a", "1"}, {"", std::string(70'000, 'x')}};
  for (const auto& x : {dumped_value{""}, dumped_value{"text"}, dumped_value{hash}}) {
    const auto bytes = dump(x);
    CHECK(is_dump(bytes));
    CHECK(read_dump(bytes, 0) == x);
  }
}

TEST_CASE("dump: a compressed value is limited by its real size") {
  // 100 times "a".
  const auto bytes = std::string_view{
    "\000\303\005\100\144\000\141\340\132\000\012\000\161\142\244\263\325\032\130\101",
    20};
  REQUIRE(is_dump(bytes));
  CHECK(read_dump(bytes, 100) == dumped_value{std::string(100, 'a')});
  CHECK(!read_dump(bytes, 99));
}
