#include "storage/model/disk_room.hpp"
#include "tests/storage/shards/wrapped_store.hpp"

#include <doctest/doctest.h>

namespace troupe::storage {
namespace {

TEST_CASE("disk room: the reserve is a quarter of a small disk") {
  CHECK(plan_disk(200'000'000, 0).reserve_bytes == 50'000'000);
  CHECK(plan_disk(200'000'000, 0).work_bytes() == 12'500'000);
  CHECK(plan_disk(200'000'000, 9'000'000).reserve_bytes == 9'000'000);
  CHECK(plan_disk(std::uint64_t{1} << 40U, 0).reserve_bytes == std::uint64_t{1} << 30U);
  CHECK_FALSE(plan_disk(std::uint64_t{1} << 40U, 0).work_bytes());
}

TEST_CASE("disk room: a level ends only clearly above its threshold") {
  auto room = disk_room{{.reserve_bytes = 800}};
  const auto level_at = [&](std::uint64_t free_bytes) {
    room.measured(free_bytes, {});
    return room.level();
  };
  CHECK(level_at(800) == disk_level::ample);
  CHECK(level_at(799) == disk_level::low);
  CHECK(level_at(100) == disk_level::low);
  CHECK(level_at(99) == disk_level::exhausted);
  CHECK(level_at(199) == disk_level::exhausted);
  CHECK(level_at(200) == disk_level::low);
  CHECK(level_at(899) == disk_level::low);
  CHECK(level_at(900) == disk_level::ample);
  CHECK(room.is_tight());
  room.measured(900, time_point{std::chrono::minutes{10}});
  CHECK_FALSE(room.is_tight());
}

struct littered_store final : test::wrapped_store {
  [[nodiscard]] bool has_much_garbage() const override {
    ++question_count;
    return is_littered;
  }
  bool is_littered = true;
  mutable int question_count = 0;
};

TEST_CASE("disk room: a store with much garbage is compacted a minute after deletions") {
  auto room = disk_room{{}};
  const auto rows = std::make_shared<littered_store>();
  const auto take_at = [&](int second) {
    return room.take_store_to_compact(time_point{std::chrono::seconds{second}});
  };
  room.store_changed(
    shard_id{1}, rows, false); // It may have garbage from before the start.
  CHECK(take_at(0) == nullptr);
  CHECK(take_at(60) == rows);
  room.store_changed(shard_id{1}, rows, false);
  CHECK(take_at(100) == nullptr);
  CHECK(take_at(200) == nullptr);
  room.store_changed(shard_id{1}, rows, true);
  CHECK(take_at(200) == nullptr);
  room.store_changed(shard_id{1}, rows, true); // Further deletions do not put it off.
  CHECK(take_at(259) == nullptr);
  CHECK(take_at(260) == rows);
  rows->is_littered = false;
  room.store_changed(shard_id{1}, rows, true);
  for (const auto second : {300, 400, 500})
    CHECK(take_at(second) == nullptr);
  CHECK(rows->question_count == 3);
}

TEST_CASE("disk room: an order compacts a store once, whatever its garbage") {
  auto room = disk_room{{}};
  const auto first = std::make_shared<test::wrapped_store>();
  const auto second = std::make_shared<test::wrapped_store>();
  room.store_changed(shard_id{1}, first, false);
  room.store_changed(shard_id{2}, second, false);
  CHECK(room.order_compaction(shard_id{3}).empty());
  CHECK(room.order_compaction(shard_id{2}) == std::vector{shard_id{2}});
  CHECK(room.take_store_to_compact({}) == second);
  CHECK(room.take_store_to_compact({}) == nullptr);
  CHECK(room.order_compaction(std::nullopt).size() == 2);
  CHECK(room.take_store_to_compact({}) == first);
}

} // namespace
TEST_CASE("disk room: an order has the outcome of a compaction that began after it") {
  auto room = disk_room{{}};
  const auto shard = shard_id{1};
  auto rows = std::make_shared<test::wrapped_store>();
  room.store_changed(shard, rows, false);
  REQUIRE(room.order_compaction(shard).size() == 1);
  REQUIRE(room.take_store_to_compact({}) == rows);
  CHECK(!room.outcome_of_compaction(shard).has_value());
  REQUIRE(room.order_compaction(shard).size() == 1);
  room.compaction_ended(*rows, {});
  CHECK(!room.outcome_of_compaction(shard).has_value());
  REQUIRE(room.take_store_to_compact({}) == rows);
  auto expected = ec::corrupt;
  SUBCASE("which fails") { room.compaction_ended(*rows, fail(ec::corrupt, "7.sst")); }
  SUBCASE("whose replica ends") {
    rows.reset();
    expected = ec::wrong_state;
  }
  CHECK(code_of(room.outcome_of_compaction(shard).value()) == expected);
}

} // namespace troupe::storage
