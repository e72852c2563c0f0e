#include "router/redis/port/write_pacer.hpp"

#include <doctest/doctest.h>

using namespace troupe;
using namespace troupe::router;

TEST_CASE("write_pacer: writes wait only while earlier ones are unanswered") {
  const auto now = time_point{};
  auto pacer = write_pacer{};
  CHECK_FALSE(pacer.holds(1, now));
  pacer.sent(3, now);
  pacer.answered(2);
  CHECK(pacer.holds(1, now));
  pacer.answered(2);
  CHECK_FALSE(pacer.holds(1, now));
}

TEST_CASE("write_pacer: many writes, other requests and late ones do not wait") {
  const auto now = time_point{};
  auto pacer = write_pacer{};
  pacer.sent(1, now);
  CHECK(pacer.holds(write_pacer::enough_count - 1, now));
  CHECK_FALSE(pacer.holds(write_pacer::enough_count, now));
  CHECK_FALSE(pacer.holds(0, now));
  CHECK_FALSE(pacer.holds(1, now + write_pacer::delay_max));
}

TEST_CASE("write_pacer: an answer that never comes delays writes only once") {
  const auto now = time_point{} + write_pacer::delay_max;
  auto pacer = write_pacer{};
  pacer.sent(1, time_point{});
  pacer.sent(1, now);
  pacer.answered(1);
  CHECK_FALSE(pacer.holds(1, now));
}
