#include "apps/lab/check/executed_requests.hpp"
#include "apps/lab/check/replication_checker.hpp"
#include "storage/replica/reply_rows.hpp"
#include "tests/storage/model/records.hpp"

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::storage::test {
namespace {

/// Shard 1 has executed a request in slot 7. Its reply has a row of its own.
struct executed_request {
  static constexpr auto moving = slot_range{slot{0}, slot{99}};
  static constexpr auto expires_ms = std::uint64_t{1'000'000};

  request_id request{{node_id{uuid{1, 2}}, incarnation{3}, 4}, 5};
  std::string reply{reply_row_mark};
  lab::executed_requests_checker checker;
  std::array<dedup_table, 3> tables;
  std::array<std::uint64_t, 3> ends{};

  executed_request() {
    apply(1, slot_own_record{{{moving}}});
    apply(
      1, write_record{
           request,
           5,
           slot{7},
           {{reply_row_key(request), row{0, 1, expires_ms, "long"}, space::app}},
           reply});
  }

  void apply(std::uint16_t shard, record_payload what) {
    auto batch = apply_batch{{make_record(1, ++ends.at(shard), std::move(what))}, {}};
    batch.dedup = tables.at(shard).apply(batch.records);
    checker.applied(shard_id{shard}, batch, tables.at(shard));
  }

  void move_with(std::uint64_t answered_below, std::vector<moved_reply> replies) {
    apply(1, slot_move_record{1, move_step::freeze, moving});
    auto page = slot_move_record{1, move_step::receive, moving};
    page.data.clients.push_back({request.client, answered_below, std::move(replies)});
    apply(2, std::move(page));
    apply(2, slot_move_record{1, move_step::own, moving});
  }

  void delete_reply(std::uint64_t answered_below) {
    apply(
      1, write_record{
           {request.client, 6},
           answered_below,
           slot{7},
           {{reply_row_key(request), std::nullopt, space::app}},
           {}});
  }
};

} // namespace

TEST_CASE_FIXTURE(executed_request, "executed_requests: a request moves with its slot") {
  using doctest::Contains;
  using lab::property_violated;
  SUBCASE("it arrives, and is executed again") {
    CHECK_NOTHROW(move_with(5, {{5, slot{7}, reply}}));
    CHECK_THROWS_WITH_AS(
      apply(2, write_record{request, 5, slot{7}, {}, reply}), Contains{"twice"},
      property_violated);
  }
  SUBCASE("it is left behind") {
    CHECK_THROWS_WITH_AS(move_with(5, {}), Contains{"is forgotten"}, property_violated);
  }
  SUBCASE("it counts as confirmed") {
    CHECK_THROWS_WITH_AS(move_with(6, {}), Contains{"still waits"}, property_violated);
  }
  SUBCASE("its reply changes") {
    CHECK_THROWS_WITH_AS(
      move_with(5, {{5, slot{7}, "other"}}), Contains{"another reply"},
      property_violated);
  }
}

TEST_CASE_FIXTURE(executed_request, "executed_requests: the row of a reply stays") {
  SUBCASE("while the client waits") {
    CHECK_THROWS_WITH_AS(
      delete_reply(5), doctest::Contains{"has lost the row"}, lab::property_violated);
  }
  SUBCASE("until it is confirmed") { CHECK_NOTHROW(delete_reply(6)); }
  SUBCASE("until it expires") {
    checker.saw_time(expires_ms);
    CHECK_NOTHROW(delete_reply(5));
  }
}

} // namespace troupe::storage::test
