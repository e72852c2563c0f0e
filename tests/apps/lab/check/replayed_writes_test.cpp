#include "apps/lab/check/replayed_writes.hpp"
#include "apps/lab/check/replication_checker.hpp"
#include "storage/replica/lost_writes.hpp"
#include "tests/storage/model/records.hpp"

#include <cstdint>
#include <string>

#include <doctest/doctest.h>

namespace troupe::storage::test {
namespace {

/// The master of epoch 1 has committed a write to slot 7, and lost the next one.
struct lost_second_write {
  lab::replayed_writes_checker checker;
  record_ptr lost = make_write(1, 2);

  lost_second_write() {
    commit(make_write(1, 1));
    auto out = replica_output{};
    out.append = {lost};
    checker.handled(shard_id{1}, out);
  }

  void commit(const record_ptr& x) {
    auto out = replica_output{};
    out.append = {x};
    out.apply = apply_batch{{x}, {}};
    checker.handled(shard_id{1}, out);
  }

  void repeat_at(std::uint64_t seq) { commit(make_record(2, seq, lost->payload())); }

  void replay_at(std::uint64_t seq) {
    repeat_at(seq);
    commit(make_record(
      2, seq + 1, write_record{{}, 0, slot{7}, {}, std::string{replay_written}}));
  }
};

} // namespace

TEST_CASE_FIXTURE(lost_second_write, "replayed_writes: the slot must be unchanged") {
  SUBCASE("it is") { CHECK_NOTHROW(replay_at(3)); }
  SUBCASE("another key has changed") {
    commit(make_write(2, 3, "other"));
    CHECK_THROWS_WITH_AS(
      replay_at(4), doctest::Contains{"has changed"}, lab::property_violated);
  }
  SUBCASE("a client may repeat its write all the same") {
    commit(make_write(2, 3, "other"));
    CHECK_NOTHROW(repeat_at(4));
  }
}

} // namespace troupe::storage::test
