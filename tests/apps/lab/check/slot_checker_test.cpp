#include "apps/lab/check/replication_checker.hpp"
#include "apps/lab/check/slot_checker.hpp"
#include "tests/storage/model/records.hpp"

#include <cstdint>

#include <doctest/doctest.h>

namespace troupe::storage::test {
namespace {

/// Shard 1 owns the slots 0 to 99. All writes go to slot 7.
struct watched_slots {
  lab::slot_checker checker;

  watched_slots() { own(1, 0, 99); }

  void apply(std::uint16_t shard, const record_ptr& x) {
    auto out = replica_output{};
    out.apply = apply_batch{{x}, {}};
    checker.handled(shard_id{shard}, out);
  }

  void own(std::uint16_t shard, std::uint16_t first, std::uint16_t last) {
    apply(shard, make_record(1, 1, slot_own_record{{{{slot{first}, slot{last}}}}}));
  }
};

} // namespace

TEST_CASE_FIXTURE(watched_slots, "slot_checker: it is settled when all slots are owned") {
  CHECK(!checker.is_settled());
  own(2, 100, slot_count - 1);
  CHECK(checker.is_settled());
}

TEST_CASE_FIXTURE(watched_slots, "slot_checker: two shards do not serve one slot") {
  CHECK_THROWS_WITH_AS(
    own(2, 99, 200), doctest::Contains{"I12: shards"}, lab::property_violated);
}

TEST_CASE_FIXTURE(watched_slots, "slot_checker: a shard writes only to its own slots") {
  CHECK_THROWS_WITH_AS(
    apply(2, make_write(1, 1)), doctest::Contains{"does not serve"},
    lab::property_violated);
}

TEST_CASE_FIXTURE(watched_slots, "slot_checker: the versions of a slot grow") {
  const auto first = make_write(1, 2);
  apply(1, first);
  CHECK_THROWS_WITH_AS(
    apply(1, make_record(1, 3, first->payload())), doctest::Contains{"versions: "},
    lab::property_violated);
}

} // namespace troupe::storage::test
