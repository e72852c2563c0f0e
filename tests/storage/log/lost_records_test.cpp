#include "actors/sim/disk.hpp"
#include "storage/log/lost_records.hpp"
#include "tests/storage/model/records.hpp"
#include "tests/support/crashes.hpp"

#include <string>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::storage::test {
namespace {

const auto one = log_key{shard_id{1}, replica_id{3}};
const auto other = log_key{shard_id{12}, replica_id{1}};

position lost_at(std::uint64_t e, std::uint64_t seq) { return {epoch{e}, lsn{seq}}; }

struct lost_records_fixture {
  sim::memory_disk files;

  lost_records_fixture() {
    for (const auto* name :
         {"s", "s/log", "s/shard-1-3", "s/shard-1-3/lost+found", "s/shard-12-1",
          "s/shard-12-1/lost+found", "s/shard-2-1"})
      REQUIRE(!files.make_directory(name));
  }

  void lose(
    const std::string& directory, const std::vector<record_ptr>& records, int seconds) {
    REQUIRE(!save_lost_records(files, directory, records));
    REQUIRE(!note_lost_records(
      files, directory, records.back()->at, wall_point{std::chrono::seconds{seconds}}));
  }

  std::vector<lost_range> all() {
    const auto result = list_lost_records(files, "s");
    REQUIRE_MESSAGE(result, render(result.error()));
    return *result;
  }
};

} // namespace

TEST_CASE_FIXTURE(
  lost_records_fixture, "lost_records: they are listed by the time of their removal") {
  CHECK(all().empty());
  lose("s/shard-12-1", {make_write(2, 7)}, 50);
  lose("s/shard-1-3", {make_write(2, 9), make_write(2, 10), make_write(3, 11)}, 30);
  lose("s/shard-1-3", {make_write(4, 12)}, 60);
  CHECK(
    all()
    == std::vector<lost_range>{
      {one, lost_at(2, 9), lost_at(3, 11), 30'000},
      {other, lost_at(2, 7), lost_at(2, 7), 50'000},
      {one, lost_at(4, 12), lost_at(4, 12), 60'000}});
}

TEST_CASE_FIXTURE(
  lost_records_fixture, "lost_records: those of earlier versions have no time") {
  REQUIRE(!save_lost_records(
    files, "s/shard-1-3",
    std::vector{make_write(2, 9), make_write(2, 10), make_write(2, 12)}));
  CHECK(
    all()
    == std::vector<lost_range>{
      {one, lost_at(2, 9), lost_at(2, 10), 0}, {one, lost_at(2, 12), lost_at(2, 12), 0}});
}

TEST_CASE_FIXTURE(lost_records_fixture, "lost_records: a range is read in pieces") {
  const auto records
    = std::vector{make_write(2, 9), make_write(4, 10), make_write(4, 11)};
  lose("s/shard-1-3", records, 1);
  const auto range = all().front();
  const auto first = read_lost_range(files, "s", range, lsn{0}, 2);
  REQUIRE_MESSAGE(first, render(first.error()));
  REQUIRE(first->size() == 2);
  CHECK(*(*first)[1] == *records[1]);
  const auto rest = read_lost_range(files, "s", range, lsn{11}, 2);
  REQUIRE(rest);
  REQUIRE(rest->size() == 1);
  CHECK(*rest->front() == *records[2]);
  CHECK(read_lost_range(files, "s", range, lsn{12}, 2)->empty());
}

TEST_CASE_FIXTURE(
  lost_records_fixture, "lost_records: a record with a fate stays, but is not missed") {
  lose("s/shard-1-3", {make_write(2, 9), make_write(2, 10), make_write(2, 11)}, 1);
  const auto range = all().at(0);
  CHECK(count_missed(files, "s", range) == 3);
  const auto fates = lost_fates{
    {lost_at(2, 9), lost_fate::has_run}, {lost_at(2, 11), lost_fate::unacknowledged}};
  REQUIRE(!note_lost_fates(files, "s", one, fates));
  CHECK(*read_lost_fates(files, "s", one) == fates);
  CHECK(all() == std::vector{range});
  CHECK(count_missed(files, "s", range) == 1);
}

} // namespace troupe::storage::test
