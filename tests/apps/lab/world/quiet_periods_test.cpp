#include "apps/lab/world/quiet_periods.hpp"

#include <doctest/doctest.h>

namespace troupe::lab {

using namespace std::chrono_literals;

TEST_CASE("calm book: a pair is calm when both directions and both nodes are") {
  auto book = quiet_periods{3};
  CHECK(book.calm_since(0, 1) == 0s);
  book.disturb_link(1, 0, 5s);
  CHECK(book.calm_since(0, 1) == 5s);
  CHECK(book.calm_since(1, 0) == 5s);
  CHECK(book.calm_since(0, 2) == 0s);
  book.disturb_node(2, 7s);
  CHECK(book.calm_since(0, 2) == 7s);
  CHECK(book.calm_since(0, 1) == 5s);
}

TEST_CASE("calm book: the later end of two disturbances counts") {
  auto book = quiet_periods{2};
  book.disturb_link(0, 1, 9s);
  book.disturb_link(0, 1, 4s);
  CHECK(book.calm_since(0, 1) == 9s);
}

TEST_CASE("calm book: healing ends current disturbances, and does not change past ones") {
  auto book = quiet_periods{3};
  book.disturb_link(0, 1, 9s);
  book.disturb_node(2, 2s);
  book.heal(6s);
  CHECK(book.calm_since(0, 1) == 6s);
  CHECK(book.calm_since(1, 2) == 2s);
}

} // namespace troupe::lab
