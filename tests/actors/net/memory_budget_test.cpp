#include "actors/net/memory_budget.hpp"

#include <deque>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::actors {
namespace {

/// A budget of 64 MiB: tight above 16, full above 40.
struct memory_fixture {
  memory_budget budget{std::size_t{64} << 20};
  std::vector<std::size_t> closed; // Their places in `holders`.
  std::deque<memory_holder> holders;

  memory_holder& hold(std::size_t mib, bool is_blocked = false) {
    auto& result = holders.emplace_back(
      budget, [this, place = holders.size()] { closed.push_back(place); });
    result.set_blocked(is_blocked);
    result.set(mib << 20, 0);
    return result;
  }

  void sweep_until_stalled() {
    for (auto i = 0U; i < memory_budget::stalled_sweeps; ++i)
      budget.sweep();
  }
};

TEST_CASE_FIXTURE(memory_fixture, "memory budget: it is the sum of the living holders") {
  hold(3);
  hold(5).set(std::size_t{2} << 20, 0);
  CHECK(budget.held_bytes() == std::size_t{5} << 20);
  holders.clear();
  CHECK(budget.held_bytes() == 0);
}

TEST_CASE_FIXTURE(memory_fixture, "memory budget: expected replies close nobody") {
  hold(1, true).set(std::size_t{1} << 20, std::size_t{500} << 20);
  sweep_until_stalled();
  CHECK(budget.is_tight());
  CHECK_FALSE(budget.is_full());
  CHECK(closed.empty());
}

TEST_CASE_FIXTURE(
  memory_fixture, "memory budget: when it is full, the largest goes, once") {
  hold(10);
  hold(20);
  hold(10);
  CHECK(closed.empty());
  hold(1);
  CHECK(budget.is_full());
  hold(1);
  CHECK(closed == std::vector<std::size_t>{1});
  holders[1].set(0, 0);
  CHECK_FALSE(budget.is_full());
}

TEST_CASE_FIXTURE(
  memory_fixture, "memory budget: who does not read goes before who does") {
  hold(10, true);
  sweep_until_stalled();
  CHECK(closed.empty()); // There is enough.
  hold(35);
  CHECK(closed == std::vector<std::size_t>{0});
}

TEST_CASE_FIXTURE(memory_fixture, "memory budget: when it is tight, slow readers stay") {
  hold(1, true);
  hold(8, true);
  hold(6, true);
  auto& reader = hold(7, true);
  for (auto i = 0U; i < memory_budget::stalled_sweeps; ++i) {
    CHECK(closed.empty());
    reader.moved();
    budget.sweep();
  }
  CHECK(closed == std::vector<std::size_t>{1, 2});
}

} // namespace
} // namespace troupe::actors
