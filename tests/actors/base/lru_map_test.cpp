#include "actors/base/lru_map.hpp"

#include <doctest/doctest.h>

namespace troupe {

TEST_CASE("lru_map: find and put count as a use, and peek does not") {
  auto map = lru_map<std::string, int>{};
  map.put("a", 1);
  map.put("b", 2);
  CHECK(*map.peek("a") == 1);
  CHECK(map.oldest().first == "a");
  CHECK(*map.find("a") == 1);
  CHECK(map.oldest().first == "b");
  map.put("b", 3);
  map.erase_oldest();
  CHECK(map.find("a") == nullptr);
  CHECK(map.size() == 1);
  CHECK(map.oldest().second == 3);
}

} // namespace troupe
