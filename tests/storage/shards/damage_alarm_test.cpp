#include "actors/sim/disk.hpp"
#include "storage/log/lost_records.hpp"
#include "storage/shards/damage_alarm.hpp"
#include "tests/storage/model/records.hpp"

#include <doctest/doctest.h>

namespace troupe::storage::test {

namespace {

struct damage_alarm_fixture {
  sim::memory_disk files;
  std::shared_ptr<parts::alerts> standing = std::make_shared<parts::alerts>();
  damage_alarm alarm{standing, "n2", files, "shards"};

  [[nodiscard]] bool says(const std::string& part) const {
    const auto all = standing->list();
    return all.size() == 1 && all[0].text.find(part) != std::string::npos;
  }
};

} // namespace

TEST_CASE_FIXTURE(
  damage_alarm_fixture, "damage_alarm: it stands until the last replica is replaced") {
  alarm.replica_is(shard_id{1}, "no IDENT");
  alarm.replica_is(shard_id{3}, "no log");
  CHECK(says("n2 has damaged data of shards 1, 3 (no IDENT)"));
  alarm.replica_is(shard_id{1}, std::nullopt);
  CHECK(says("of shard 3 (no log)"));
  alarm.replica_is(shard_id{3}, std::nullopt);
  CHECK(standing->list().empty());
}

TEST_CASE_FIXTURE(
  damage_alarm_fixture, "damage_alarm: lost records count until they are dismissed") {
  REQUIRE(!files.make_directory("shards"));
  REQUIRE(!files.make_directory("shards/shard-1-2"));
  const auto lose = [this](std::uint64_t at) {
    const auto records = std::vector{make_write(at, 7), make_write(at, 8)};
    REQUIRE(!save_lost_records(files, "shards/shard-1-2", records));
    REQUIRE(!note_lost_records(files, "shards/shard-1-2", records.back()->at, {}));
    alarm.look_for_lost_records();
  };
  lose(1);
  CHECK(says("n2 has moved 2 records of shard 1"));
  REQUIRE(
    !dismiss_lost_range(files, "shards", list_lost_records(files, "shards")->at(0)));
  alarm.look_for_lost_records();
  CHECK(standing->list().empty());
  CHECK(read_lost_records(files, "shards/shard-1-2")->size() == 2);
  lose(2);
  CHECK(says("n2 has moved 2 records of shard 1"));
}

TEST_CASE_FIXTURE(damage_alarm_fixture, "damage_alarm: records without rows raise none") {
  REQUIRE(!files.make_directory("shards"));
  REQUIRE(!files.make_directory("shards/shard-1-2"));
  const auto lose = [this](const record_ptr& x) {
    REQUIRE(!save_lost_records(files, "shards/shard-1-2", {&x, 1}));
  };
  lose(make_record(2, 4, epoch_start_record{}));
  auto without_rows = std::get<write_record>(make_write(2, 5)->payload());
  without_rows.effects.clear();
  lose(make_record(2, 5, without_rows));
  alarm.look_for_lost_records();
  CHECK(standing->list().empty());
  SUBCASE("a write follows") { lose(make_write(2, 6)); }
  SUBCASE("the database has more") {
    REQUIRE(!replace_file(files, "shards/shard-1-2/lost+found/KEEP_STORE", {}));
  }
  alarm.look_for_lost_records();
  CHECK(says("of shard 1"));
}

} // namespace troupe::storage::test
