#include "router/data/replica_choice.hpp"
#include "tests/router/data/data_fixture.hpp"

#include <chrono>
#include <map>
#include <vector>

#include <doctest/doctest.h>

using namespace troupe;
using namespace troupe::router;
using namespace troupe::test;
using namespace std::chrono_literals;

namespace {

/// Shard 1 has replicas on n1 (the master), n2 and n3.
struct choice_of_replica {
  data_map_ptr map = two_masters().build();
  replica_choice choice{random_source{5}};

  std::map<node_id, int> choices(const std::vector<node_id>& tried = {}) {
    auto result = std::map<node_id, int>{};
    for (auto i = 0; i < 1'000; ++i)
      if (const auto found = choice.choose(s1, *map, tried, t0))
        ++result[*found];
    return result;
  }
};

} // namespace

TEST_CASE_FIXTURE(choice_of_replica, "replica_choice: the own replica comes first") {
  for (const auto& self : {n1, n2}) { // Also if it is the master.
    choice.home_is(self);
    CHECK(choices() == std::map<node_id, int>{{self, 1'000}});
  }
}

TEST_CASE_FIXTURE(choice_of_replica, "replica_choice: else the slaves share the reads") {
  choice.home_is(node_of(9));
  const auto found = choices();
  CHECK(found.size() == 2);
  CHECK(found.at(n2) > 400);
  CHECK(found.at(n3) > 400);
}

TEST_CASE_FIXTURE(choice_of_replica, "replica_choice: a slower slave gets fewer reads") {
  choice.answered(s1, n2, 1ms);
  choice.answered(s1, n3, 9ms);
  const auto found = choices();
  CHECK(found.at(n2) > 700);
  CHECK(found.at(n3) > 200);
}

TEST_CASE_FIXTURE(
  choice_of_replica, "replica_choice: who has failed is left out for a while") {
  choice.home_is(n2);
  choice.failed(s1, n2, t0);
  CHECK(choices() == std::map<node_id, int>{{n3, 1'000}});
  CHECK(choices({n3}).empty()); // The master is not chosen.
  CHECK(choice.choose(s1, *map, {}, t0 + 200ms) == n2);
  CHECK(choice.choose_any(s1, *map) == n2);
}

TEST_CASE("replica_choice: dead nodes are not chosen") {
  auto words = two_masters();
  words.dead = {n2, n3};
  auto choice = replica_choice{random_source{5}};
  choice.home_is(n2);
  CHECK(!choice.choose(s1, *words.build(), {}, t0));
  CHECK(choice.choose_any(s1, *words.build()) == n1);
}
