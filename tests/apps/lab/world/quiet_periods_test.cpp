#include "apps/lab/world/quiet_periods.hpp"

#include <doctest/doctest.h>

namespace troupe::lab {

using namespace std::chrono_literals;

TEST_CASE("quiet_periods: a pair is calm when both directions and both nodes are") {
  auto periods = quiet_periods{3};
  CHECK(periods.calm_since(0, 1) == 0s);
  periods.disturb_link(1, 0, 5s);
  CHECK(periods.calm_since(0, 1) == 5s);
  CHECK(periods.calm_since(1, 0) == 5s);
  CHECK(periods.calm_since(0, 2) == 0s);
  periods.disturb_node(2, 7s);
  CHECK(periods.calm_since(0, 2) == 7s);
  CHECK(periods.calm_since(0, 1) == 5s);
}

TEST_CASE("quiet_periods: the later end of two disturbances counts") {
  auto periods = quiet_periods{2};
  periods.disturb_link(0, 1, 9s);
  periods.disturb_link(0, 1, 4s);
  CHECK(periods.calm_since(0, 1) == 9s);
}

TEST_CASE(
  "quiet_periods: healing ends current disturbances, and does not change past ones") {
  auto periods = quiet_periods{3};
  periods.disturb_link(0, 1, 9s);
  periods.disturb_node(2, 2s);
  periods.heal(6s);
  CHECK(periods.calm_since(0, 1) == 6s);
  CHECK(periods.calm_since(1, 2) == 2s);
}

} // namespace troupe::lab
