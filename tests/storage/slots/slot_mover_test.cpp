#include "storage/catalog/genesis.hpp"
#include "storage/slots/slot_mover.hpp"

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include <doctest/doctest.h>

namespace troupe::storage::test {
namespace {

/// A mover with a catalog, and two shards that do all that they are asked.
struct mover_fixture {
  slot_entries catalog{{initial_slots(2)}, 1};
  slot_mover core{mover_config{}};
  time_point now;
  std::uint64_t answer_count = 0;
  std::string steps;                   ///< "2 receive, 1 freeze, "
  std::optional<move_step> unanswered; ///< The shard fails at this step, once.
  std::uint32_t source_format = 0;
  std::uint32_t format_max = 0;               ///< That masters say they support.
  slot_data rows;                             ///< Of the source.
  std::optional<std::uint64_t> target_digest; ///< None: the target offers no census.

  void want(std::uint16_t last, std::uint32_t shard) {
    catalog.wanted
      = with_owner(catalog.plan.owners, {slot{0}, slot{last}}, shard_id{shard});
  }

  slot_mover::output answer(const slot_mover::question& x) {
    constexpr auto names = std::array{"", "receive", "freeze", "own", "thaw", "drop"};
    if (const auto* step = std::get_if<slot_move_record>(&x.what)) {
      steps
        += to_string(x.to) + " " + names.at(static_cast<std::size_t>(step->step)) + ", ";
      if (unanswered == step->step && std::exchange(unanswered, std::nullopt))
        return core.failed("no master", now);
    }
    auto reply = slot_reply{};
    if (const auto* prepare = std::get_if<prepare_move>(&x.what)) {
      reply.version_max = format_max;
      if (prepare->format != 0)
        steps += to_string(x.to) + " level " + std::to_string(prepare->format) + ", ";
    }
    if (const auto* wanted = std::get_if<slot_export>(&x.what);
        wanted != nullptr && wanted->target_format < source_format)
      reply = {.status = slot_status::old_format, .version_max = source_format};
    else if (wanted != nullptr && wanted->what == export_kind::rows)
      reply.page.data = rows;
    reply.more = target_digest && std::holds_alternative<slot_move_record>(x.what);
    if (std::holds_alternative<slot_census>(x.what))
      reply.version_max = target_digest.value();
    return core.answered(x.index, reply, {epoch{1}, lsn{++answer_count}}, now);
  }

  /// Goes on until the mover is idle or rests.
  void run(slot_mover::output out) {
    while (out.read || out.write || !out.asks.empty()) {
      if (out.read) {
        out = core.entries_read(catalog);
      } else if (!out.asks.empty()) {
        for (const auto& x : std::exchange(out.asks, {}))
          out = answer(x);
      } else {
        REQUIRE(out.write->replaces == catalog.version);
        catalog.plan = out.write->what;
        out = core.written(++catalog.version, now);
      }
    }
  }
};

} // namespace

TEST_CASE_FIXTURE(mover_fixture, "slot_mover: wanted slots move, a few at a time") {
  want(199, 2);
  run(core.entries_changed());
  CHECK(steps.empty()); // Another node has the master of the catalog.
  run(core.mastership(true));
  const auto one_move = std::string{"1 freeze, 2 receive, 2 own, 1 drop, "};
  CHECK(steps == one_move + one_move);
  CHECK(catalog.plan.owners.ranges == catalog.wanted->ranges);
  CHECK(!catalog.plan.move);
}

TEST_CASE_FIXTURE(
  mover_fixture, "slot_mover: the map names a record of the latest arrival") {
  want(9, 2);
  run(core.mastership(true));
  const auto first = catalog.plan.owners.arrivals.at(shard_id{2});
  want(19, 2);
  run(core.entries_changed());
  CHECK(catalog.plan.owners.arrivals.at(shard_id{2}) > first);
}

TEST_CASE_FIXTURE(
  mover_fixture, "slot_mover: a failure aborts the move, until the next try") {
  want(9, 2);
  unanswered = move_step::receive;
  run(core.mastership(true));
  CHECK(steps == "1 freeze, 2 receive, 1 thaw, 2 drop, ");
  CHECK(catalog.plan.failure == "slots 0-9 from shard 1 to shard 2: no master");
  now += mover_config{}.retry_after;
  run(core.tick(now));
  CHECK(catalog.plan.owners.ranges == catalog.wanted->ranges);
  CHECK(catalog.plan.failure.empty());
}

TEST_CASE_FIXTURE(mover_fixture, "slot_mover: the target gets the level of the source") {
  want(9, 2);
  source_format = 3;
  run(core.mastership(true));
  CHECK(steps == "1 thaw, 2 drop, "); // Its master could not read the request.
  CHECK(catalog.plan.failure.find("a replica of shard 2") != std::string::npos);
  steps.clear();
  format_max = 3;
  now += mover_config{}.retry_after;
  run(core.tick(now));
  CHECK(steps == "2 level 3, 1 freeze, 2 receive, 2 own, 1 drop, ");
}

TEST_CASE_FIXTURE(mover_fixture, "slot_mover: it ends the move of its predecessor") {
  catalog.plan.move = slot_move{{{slot{0}, slot{9}}, shard_id{1}, shard_id{2}}};
  SUBCASE("by aborting it if it is not decided") {
    run(core.mastership(true));
    CHECK(steps == "1 thaw, 2 drop, ");
  }
  SUBCASE("by completing it if it is committed") {
    catalog.plan.move->stage = move_stage::committed;
    run(core.mastership(true));
    CHECK(steps == "2 own, 1 drop, ");
  }
  CHECK(!catalog.plan.move);
}

TEST_CASE_FIXTURE(mover_fixture, "slot_mover: the target confirms each page of rows") {
  want(9, 2);
  rows.rows = {{slot{3}, {{"a", row{1, 5, 0, "v"}}}}};
  auto expected = std::string{"2 receive, 1 freeze, 2 receive, 2 own, 1 drop, "};
  SUBCASE("unless it has an earlier version") {}
  SUBCASE("with the same digest") { target_digest = census_of(rows, 6).digest; }
  SUBCASE("or the source keeps its slots") {
    target_digest = row_census{}.digest;
    expected = "2 receive, 1 thaw, 2 drop, ";
  }
  run(core.mastership(true));
  CHECK(steps == expected);
}

} // namespace troupe::storage::test
