#include "monitor/series/query.hpp"

#include <chrono>

#include <doctest/doctest.h>

namespace troupe::monitor {

namespace {

using namespace std::chrono_literals;

constexpr auto midnight = wall_point{24h * 365};
constexpr auto minute = std::uint32_t{60 * 24 * 365};
const auto config = series_config{};

} // namespace

TEST_CASE("series_window: a minute is shown ten seconds after its end") {
  CHECK(
    *window_of(config, midnight + 9s, 5, 0, false)
    == series_window{series_step::minute, minute - 6, 5, 300});
  CHECK(
    *window_of(config, midnight + 10s, 5, 0, false)
    == series_window{series_step::minute, minute - 5, 5, 300});
  CHECK(window_of(config, midnight, 0, 0, false)->count == 60);
}

TEST_CASE("series_window: the running hour is included on demand") {
  const auto now = midnight + 30min + 10s;
  CHECK(
    *window_of(config, now, 0, 2, false)
    == series_window{series_step::hour, minute / 60 - 2, 2, 7'200});
  CHECK(
    *window_of(config, now, 0, 2, true)
    == series_window{series_step::hour, minute / 60 - 1, 2, 5'400});
}

TEST_CASE("series_window: what is not kept is refused") {
  CHECK(window_of(config, midnight, 1'440, 0, false));
  CHECK(window_of(config, midnight, 1'441, 0, false).error() == ec::invalid_argument);
  CHECK(window_of(config, midnight, 0, 721, false).error() == ec::invalid_argument);
  CHECK(window_of(config, midnight, 1, 1, false).error() == ec::invalid_argument);
}

} // namespace troupe::monitor
