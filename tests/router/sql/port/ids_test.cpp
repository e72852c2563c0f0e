#include "router/sql/port/ids.hpp"

#include <chrono>

#include <doctest/doctest.h>

namespace troupe::router {
using namespace troupe::sql;

namespace {

const auto ids_start = time_point{} + std::chrono::hours{1};

TEST_CASE("sql ids: a block gives consecutive ids until it has too few") {
  auto block = id_block{};
  CHECK(!block.take(1, 0, ids_start));
  block.granted(100, 10, 2, ids_start);
  CHECK(block.take(3, 0, ids_start) == 102);
  CHECK(!block.take(6, 0, ids_start));
  CHECK(block.take(5, 0, ids_start) == 105);
  CHECK(!block.take(1, 0, ids_start));
}

TEST_CASE("sql ids: a block ends after its life") {
  auto block = id_block{};
  block.granted(1, 10, 1, ids_start);
  CHECK(!block.take(1, 0, ids_start + id_block::life));
}

TEST_CASE("sql ids: a block skips an id that a client has given") {
  auto block = id_block{};
  block.granted(1, 10, 1, ids_start);
  CHECK(block.take(0, 6, ids_start));
  CHECK(block.take(1, 0, ids_start) == 7);
}

TEST_CASE("sql ids: only an id that the counter may not have passed needs the keeper") {
  auto block = id_block{};
  block.granted(51, 0, 0, ids_start);
  const auto later = ids_start + 10 * id_block::life;
  CHECK(block.take(0, 50, later));
  CHECK(!block.take(0, 51, later));
}

TEST_CASE("sql ids: a late answer does not replace a newer block") {
  auto block = id_block{};
  block.granted(20, 10, 1, ids_start);
  block.granted(10, 10, 1, ids_start);
  CHECK(block.take(1, 0, ids_start) == 21);
}

TEST_CASE("sql ids: blocks grow under load, and rare inserts leave no gaps") {
  auto block = id_block{};
  CHECK(block.wanted(3, ids_start) == 3);
  block.granted(1, 3, 3, ids_start);
  CHECK(block.wanted(1, ids_start) == 6);
  CHECK(block.wanted(1, ids_start + 2 * id_block::life) == 1);
}

TEST_CASE("sql ids: a claim contests its ids for other slots, until its statement ends") {
  auto ids = table_ids{};
  auto claim = ids.add_claim();
  *claim = {{{5, 0}}, {{12, 10}}};
  const auto later = ids.add_claim();
  CHECK(!ids.contests({{5, 0}, {9, 1}, {13, 1}}));
  for (const auto id : {5U, 10U, 12U})
    CHECK(ids.contests({{id, 1}}));
  claim.reset();
  CHECK(!ids.contests({{5, 1}, {10, 1}}));
}

TEST_CASE("sql ids: the history finds the statement that has generated a value") {
  auto history = id_history{};
  history.add(5, 1);
  history.add(77, 3); // Given by the client, so LAST_INSERT_ID() is still 5.
  CHECK(history.newest() == 3);
  CHECK(history.stamp_of(5) == 1);
  CHECK(history.stamp_of(0) == 0);
  history.add_unknown(4);
  CHECK(history.stamp_of(5) == 1);
  CHECK(history.stamp_of(9) == 4);
}

TEST_CASE("sql ids: a value that the history has forgotten is older than all others") {
  auto history = id_history{};
  for (std::uint64_t i = 1; i <= 100; ++i)
    history.add(1'000 + i, i);
  CHECK(history.stamp_of(1'001) > 0);
  CHECK(history.stamp_of(1'001) < history.stamp_of(1'037));
}

} // namespace
} // namespace troupe::router
