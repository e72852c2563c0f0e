#include "apps/lab/check/moved_rows.hpp"
#include "apps/lab/check/replication_checker.hpp"
#include "tests/storage/model/records.hpp"

#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::storage::test {
namespace {

/// Shard 1 has written the row "k" twice and frozen its slot, which moves to shard 2.
struct frozen_row {
  static constexpr auto moving = slot_range{slot{0}, slot{99}};

  lab::moved_rows_checker checker;

  frozen_row() {
    apply(1, make_write(1, 1, "k", "old"));
    apply(1, make_write(1, 2, "k", "new"));
    apply(1, make_record(1, 3, slot_move_record{1, move_step::freeze, moving}));
  }

  void apply(std::uint16_t shard, const record_ptr& x) {
    auto out = replica_output{};
    out.apply = apply_batch{{x}, {}};
    checker.handled(shard_id{shard}, out);
  }

  void move_with(std::vector<effect> copied) {
    auto page = slot_move_record{1, move_step::receive, moving};
    page.data.rows.push_back({slot{7}, std::move(copied)});
    apply(2, make_record(1, 1, std::move(page)));
    apply(2, make_record(1, 2, slot_move_record{1, move_step::own, moving}));
  }
};

} // namespace

TEST_CASE_FIXTURE(frozen_row, "moved_rows: the target must have the rows of the source") {
  const auto stale = effect{"k", row{1, 1, 0, "old"}};
  const auto last = effect{"k", row{1, 2, 0, "new"}};
  const auto other = effect{"other", row{1, 1, 0, "v"}};
  const auto lost = doctest::Contains{"without its last write"};
  SUBCASE("all changes arrive") {
    CHECK_NOTHROW(move_with({stale, other, last, {"other", std::nullopt}}));
  }
  SUBCASE("a change is skipped") {
    CHECK_THROWS_WITH_AS(move_with({stale}), lost, lab::property_violated);
  }
  SUBCASE("a row is skipped") {
    CHECK_THROWS_WITH_AS(move_with({other}), lost, lab::property_violated);
  }
  SUBCASE("a deletion is skipped") {
    CHECK_THROWS_WITH_AS(
      move_with({last, other}), doctest::Contains{"was deleted"}, lab::property_violated);
  }
}

} // namespace troupe::storage::test
