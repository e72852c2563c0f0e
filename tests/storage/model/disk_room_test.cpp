#include "storage/model/disk_room.hpp"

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

} // namespace
} // namespace troupe::storage
