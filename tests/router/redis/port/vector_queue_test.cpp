#include "actors/base/random.hpp"
#include "router/redis/port/vector_queue.hpp"

#include <algorithm>
#include <deque>
#include <memory>

#include <doctest/doctest.h>

using namespace troupe;
using namespace troupe::router;
using namespace troupe::router::redis;

TEST_CASE("vector_queue: it behaves like a deque") {
  auto random = random_source{1};
  auto queue = vector_queue<int, 4>{};
  auto model = std::deque<int>{};
  for (auto i = 0; i < 2'000; ++i) {
    if (model.empty() || random.chance(0.5)) {
      queue.emplace_back() = model.emplace_back(i);
    } else {
      queue.pop_front();
      model.pop_front();
    }
    REQUIRE(queue.empty() == model.empty());
    REQUIRE(std::equal(queue.begin(), queue.end(), model.begin(), model.end()));
  }
}

TEST_CASE("vector_queue: an element that has left owns nothing") {
  const auto value = std::make_shared<int>(1);
  auto queue = vector_queue<std::shared_ptr<int>, 4>{};
  queue.emplace_back() = value;
  queue.emplace_back();
  queue.pop_front();
  CHECK(value.use_count() == 1);
}
