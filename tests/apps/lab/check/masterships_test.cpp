#include "apps/lab/check/run_checks.hpp"
#include "tests/apps/lab/check/recorded.hpp"

#include <doctest/doctest.h>

using namespace troupe;
using namespace troupe::lab;
using namespace std::chrono_literals;

TEST_CASE("masterships: two masters in one epoch are found") {
  const auto one = mastership{2, 7, "n1", 1s, 2s};
  auto other = one;
  other.node = "n2";
  CHECK(has(check_masterships({one, other}), property::one_master));
  other.epoch = 8;
  CHECK(check_masterships({one, other}).empty());
  CHECK(check_masterships({one, one}).empty());
}
