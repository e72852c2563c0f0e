// What the log asks of its disk.

#include "storage/log/stretch_read.hpp"
#include "tests/storage/log/node_log_fixture.hpp"

#include <cstdint>
#include <string>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::storage::test {

namespace {

/// A log with larger segments than usual in tests, and one replica.
struct large_log {
  static constexpr auto config = node_log_config{
    .segment_bytes = 1 << 20, .frame_bytes = 256 << 10, .keep_bytes = 16 << 20};

  sim::memory_disk files;
  node_log_ptr log = *node_log::open(files, "log", config);
  const log_key slow{shard_id{1}, replica_id{1}};
  const log_key fast{shard_id{2}, replica_id{1}};

  large_log() {
    for (const auto& key : {slow, fast})
      log->create(key, {epoch{1}, {}});
    round();
  }

  [[nodiscard]] const log_index& records(const log_key& of) const {
    return (*log->find(of))->records;
  }

  void append(const log_key& to, std::size_t bytes) {
    const auto seq = records(to).end().seq.value() + 1;
    log->append(to, std::vector{make_write(1, seq, "k", std::string(bytes, 'v'))});
  }

  void round() {
    REQUIRE(!log->clean());
    REQUIRE(!log->sync());
    REQUIRE(!log->finish_jobs());
  }

  /// Adds so many segments of records that nobody needs.
  void fill(int segment_count) {
    for (auto i = 0; i < 8 * segment_count; ++i) {
      append(fast, 128 << 10);
      round();
      log->release(fast, records(fast).end().seq);
    }
  }
};

} // namespace

TEST_CASE_FIXTURE(
  node_log_fixture, "node_log: a round of all replicas is one write of blocks") {
  append(a, 1, 2);
  append(b, 1, 2);
  const auto syncs = files.sync_count();
  const auto blocks = log->begin_sync();
  REQUIRE(blocks);
  CHECK(blocks->offset % disk_block_bytes == 0);
  CHECK(blocks->bytes.size() == disk_block_bytes);
  CHECK(log_of(a).durable == lsn{0});
  REQUIRE(!log->end_sync(blocks->perform()));
  CHECK(files.sync_count() == syncs + 1);
  CHECK(log_of(a).durable == lsn{2});
  CHECK(log_of(b).durable == lsn{2});
  CHECK(!log->begin_sync());
}

TEST_CASE("node_log: a torn write of blocks keeps the records that its first block had") {
  for (std::uint64_t seed = 0; seed < 50; ++seed) {
    auto f = node_log_fixture{};
    f.append(f.a, 1, 3);
    f.sync();
    f.append(f.b, 1, 3);
    const auto blocks = f.log->begin_sync();
    REQUIRE(blocks);
    REQUIRE(!blocks->file->write(blocks->offset, blocks->bytes));
    auto random = random_source{seed};
    f.files.power_loss(random);
    f.recover_after_crash();
    CHECK(f.log_of(f.a).durable == lsn{3});
  }
}

TEST_CASE("node_log: a sync also covers what was written before without one") {
  for (std::uint64_t seed = 0; seed < 5; ++seed) {
    auto f = large_log{};
    f.append(f.slow, 10'000);
    REQUIRE(!f.log->write());
    f.append(f.slow, 10);
    REQUIRE(!f.log->sync());
    auto random = random_source{seed};
    f.files.power_loss(random);
    f.log = *node_log::open(f.files, "log", large_log::config);
    CHECK(f.records(f.slow).end().seq == lsn{2});
  }
}

TEST_CASE_FIXTURE(node_log_fixture, "node_log: a failed sync is never repeated") {
  append(a, 1, 2);
  SUBCASE("of blocks") {}
  SUBCASE("of the file") { REQUIRE(!log->write()); }
  files.fail_next_sync();
  CHECK(log->sync() == ec::system);
  const auto syncs = files.sync_count();
  CHECK(log->sync() == ec::system);
  CHECK(!log->begin_sync());
  CHECK(files.sync_count() == syncs);
  CHECK(log_of(a).durable == lsn{0});
}

TEST_CASE_FIXTURE(large_log, "node_log: to move a stretch, no later one is read") {
  append(slow, 100);
  fill(1);
  append(slow, 100);
  round();
  const auto later = records(slow).find(lsn{2})->where;
  REQUIRE(later.in == segment_number{2});
  append(fast, 10'000); // The log keeps its last block in memory.
  round();
  files.flip_bit("log/" + segment_name(later.in), later.end - 16, 0);
  for (auto i = 0; i < 40 && records(slow).find(lsn{1})->where.in == segment_number{1};
       ++i) {
    append(fast, 128 << 10);
    round();
    log->release(fast, records(fast).end().seq);
  }
  CHECK(records(slow).find(lsn{1})->where.in > segment_number{2});
  CHECK(log->take_unreadable().empty());
}

TEST_CASE_FIXTURE(large_log, "node_log: many records are moved only out of a long log") {
  for (auto i = 0; i < 6; ++i)
    append(slow, 100 << 10);
  fill(6);
  CHECK(records(slow).find(lsn{1})->where.in == segment_number{1});
  fill(5);
  CHECK(records(slow).find(lsn{6})->where.in > segment_number{8});
  CHECK(list_segments(files, "log")->front() > segment_number{8});
}

TEST_CASE_FIXTURE(
  large_log, "node_log: a planned read finds the durable records of a read") {
  for (auto i = 0; i < 30; ++i) {
    append(slow, 10'000);
    append(fast, 10'000);
    round();
  }
  for (const auto first : {lsn{1}, lsn{3}, lsn{30}})
    for (const auto bytes_max : {1U, 50'000U, 1'000'000U}) {
      const auto plan = log->plan_read(slow, first, bytes_max);
      const auto found = read_stretches(files, "log", slow, plan, first, bytes_max);
      REQUIRE(found);
      CHECK(found->front()->at.seq == first);
      CHECK(found->back()->at == log->read(slow, first, bytes_max)->back()->at);
    }
  append(slow, 100'000);
  CHECK(log->plan_read(slow, lsn{31}, 1).empty());
}

} // namespace troupe::storage::test
