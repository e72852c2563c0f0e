#include "router/redis/databases/recent_count.hpp"

#include <chrono>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::router {

using namespace troupe::router::redis;

using namespace std::chrono_literals;

TEST_CASE("recent_count: a slow count is neither awaited nor repeated soon") {
  const auto t0 = time_point{};
  auto count = recent_count{};
  auto answers = std::vector<std::size_t>{};
  const auto note = [&](const database_sizes& x) { answers.push_back(x.size()); };
  CHECK(count.ask(t0, note));
  CHECK_FALSE(count.ask(t0 + 1ms, note));
  CHECK(answers.empty());
  count.tick(t0 + recent_count::timeout);
  CHECK(answers == std::vector<std::size_t>{0, 0});

  count.counted(t0 + 1s, database_sizes{{0, {5, 0, 0}}});
  CHECK_FALSE(count.ask(t0 + 19s, note));
  CHECK(answers.back() == 1);

  CHECK(count.ask(t0 + 20s, note));
  count.counted(t0 + 20s, fail(ec::busy, "busy"));
  CHECK(answers == std::vector<std::size_t>{0, 0, 1, 1});
}

TEST_CASE("recent_count: a slow count that has found nothing is repeated soon") {
  const auto t0 = time_point{};
  auto count = recent_count{};
  CHECK(count.ask(t0, [](const database_sizes&) {}));
  count.counted(t0 + 3s, database_sizes{{0, {}}});
  CHECK(count.ask(t0 + 4s, [](const database_sizes&) {}));
}

} // namespace troupe::router
