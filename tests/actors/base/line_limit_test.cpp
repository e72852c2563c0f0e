#include "actors/base/line_limit.hpp"

#include <chrono>
#include <cstdint>
#include <optional>

#include <doctest/doctest.h>

using namespace troupe;
using namespace std::chrono_literals;

namespace {

using suppressed = std::optional<std::uint64_t>;

const auto limit_start = time_point{} + 1h;

} // namespace

TEST_CASE("line_limit: lines above the limit are suppressed and counted") {
  auto limit = line_limit{3, 1s};
  for (auto i = 0; i < 3; ++i)
    CHECK(limit.take(limit_start) == suppressed{0});
  for (auto i = 0; i < 7; ++i)
    CHECK(limit.take(limit_start + 999ms) == std::nullopt);
  CHECK(limit.take(limit_start + 1s) == suppressed{7});
  CHECK(limit.take(limit_start + 1s) == suppressed{0});
}

TEST_CASE("line_limit: a window begins with its first line") {
  auto limit = line_limit{1, 1s};
  CHECK(limit.take(limit_start + 900ms) == suppressed{0});
  CHECK(limit.take(limit_start + 1'800ms) == std::nullopt);
  CHECK(limit.take(limit_start + 1'900ms) == suppressed{1});
}

TEST_CASE("line_limit: works at time zero") {
  auto limit = line_limit{1, 1s};
  CHECK(limit.take(time_point{} + 1ms) == suppressed{0});
  CHECK(limit.take(time_point{} + 2ms) == std::nullopt);
  CHECK(limit.take(time_point{} + 1'001ms) == suppressed{1});
}
