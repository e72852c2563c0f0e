#include "actors/sim/disk.hpp"
#include "storage/log/node_log.hpp"
#include "tests/storage/log/node_log_fixture.hpp"

#include <algorithm>

#include <doctest/doctest.h>

using namespace troupe;
using namespace troupe::storage;
using namespace troupe::storage::test;

TEST_CASE_FIXTURE(
  node_log_fixture,
  "node_log: the records of all replicas are read back, over segments") {
  for (std::uint64_t i = 0; i < 30; ++i) {
    append(a, 1 + i / 10, 3);
    append(b, 1, 2);
    sync();
  }
  CHECK(segment_count() > 5);
  CHECK(holds_expected());
  reopen();
  CHECK(log_of(a).durable == lsn{90});
  CHECK(log_of(b).durable == lsn{60});
  CHECK(holds_expected());
}

TEST_CASE_FIXTURE(node_log_fixture, "node_log: a round is one write and one sync") {
  for (auto i = 0; i < 5; ++i) {
    append(a, 1, 2);
    append(b, 1, 1);
  }
  log->save(b, {epoch{4}, replica_id{2}});
  log->truncate_after(a, lsn{3});
  CHECK(log_of(a).durable == lsn{0});
  CHECK(log_of(b).durable_hard.at == epoch{1});
  files.fail_after(2);
  REQUIRE(!log->sync());
  CHECK(log_of(a).durable == lsn{3});
  CHECK(log_of(b).durable_hard == hard_state{epoch{4}, replica_id{2}});
}

TEST_CASE_FIXTURE(
  node_log_fixture, "node_log: records are readable before they are synced") {
  append(a, 1, 3);
  CHECK(holds_expected());
  CHECK(log->read(a, lsn{4}, 1'000).error() == ec::not_found);
}

TEST_CASE_FIXTURE(node_log_fixture, "node_log: a truncation may fall inside a frame") {
  append(a, 1, 6);
  append(a, 2, 6);
  cut(a, 9);
  CHECK(holds_expected());
  append(a, 4, 3);
  CHECK(holds_expected());
  sync();
  reopen();
  CHECK(holds_expected());
  CHECK(log_of(a).records.position_of(lsn{9}) == position{epoch{2}, lsn{9}});
  CHECK(log_of(a).records.position_of(lsn{10}) == position{epoch{4}, lsn{10}});
}

TEST_CASE_FIXTURE(
  node_log_fixture, "node_log: a segment goes when no replica needs its records") {
  append(b, 1, 1);
  for (auto i = 0; i < 10; ++i) {
    append(a, 1, 10);
    sync();
  }
  const auto before = segment_count();
  release(a, lsn{100});
  REQUIRE(!try_sync());
  CHECK(log_of(a).records.base().seq == lsn{0}); // `b` needs the first segment.
  release(b, lsn{1});
  sync();
  CHECK(segment_count() < before);
  CHECK(log_of(a).records.base().seq > lsn{50});
  CHECK(holds_expected());
  reopen();
  CHECK(log_of(a).records.base().seq > lsn{50});
  CHECK(holds_expected());
}

TEST_CASE_FIXTURE(
  node_log_fixture, "node_log: a few old records move when they hold up segments") {
  append(b, 1, 7); // Never released.
  for (auto i = 0; i < 60; ++i) {
    append(a, 1, 10);
    sync();
    release(a, log_of(a).durable);
  }
  CHECK(segment_count() <= 6);
  CHECK(log_of(b).records.base().seq == lsn{0});
  CHECK(log_of(b).records.find(lsn{1})->where.in > segment_number{5});
  CHECK(holds_expected());
  reopen();
  CHECK(log_of(b).records.base().seq == lsn{0});
  CHECK(holds_expected());
}

TEST_CASE_FIXTURE(node_log_fixture, "node_log: old segments are used again") {
  for (auto i = 0; i < 60; ++i) {
    append(a, 1, 10);
    sync();
    release(a, log_of(a).durable);
  }
  const auto names = files.list("log");
  CHECK(names->size() <= 4);
  CHECK(*number_of(names->back()) > segment_number{20});
}

TEST_CASE_FIXTURE(
  node_log_fixture, "node_log: without a new segment the current one grows") {
  reopen(); // Has no next segment yet.
  for (auto i = 0; i < 30; ++i) {
    append(a, 1, 10);
    REQUIRE(!log->sync());
  }
  CHECK(segment_count() == 1);
  CHECK(holds_expected());
  reopen();
  CHECK(holds_expected());
}

TEST_CASE_FIXTURE(
  node_log_fixture, "node_log: after a reset a log continues behind its checkpoint") {
  append(a, 1, 5);
  CHECK(log_of(a).store == store_number{});
  log->reset(a, {epoch{3}, lsn{1'000}}, store_number{7});
  log->append(a, std::vector{make_write(3, 1'001)});
  sync();
  reopen();
  CHECK(log_of(a).store == store_number{7});
  CHECK(log_of(a).records.base() == position{epoch{3}, lsn{1'000}});
  CHECK(log_of(a).records.end() == position{epoch{3}, lsn{1'001}});
  CHECK(log->read(a, lsn{1'001}, 1'000)->size() == 1);
  CHECK(log->read(a, lsn{3}, 1'000).error() == ec::not_found);
}

TEST_CASE("node_log: earlier versions can read a state that names no store") {
  auto x = log_state{
    {epoch{4}, replica_id{2}}, {epoch{1}, lsn{3}}, {epoch{3}, lsn{9}}, store_number{}};
  auto bytes = byte_buffer{};
  append_state(bytes, x);
  CHECK(bytes.size() == 48);
  CHECK(read_log_state(bytes) == x);
  bytes.clear();
  x.store = store_number{5};
  append_state(bytes, x);
  CHECK(read_log_state(bytes) == x);
  bytes.pop_back();
  CHECK(!read_log_state(bytes));
}

TEST_CASE_FIXTURE(
  node_log_fixture, "node_log: a log with too many records loses the oldest ones") {
  const auto kept_bytes = [this] {
    auto result = std::uint64_t{0};
    for (const auto& x : log_of(a).records.stretches())
      result += x.live_bytes;
    return result;
  };
  append(b, 1, 3); // Never released, and not too many.
  for (auto i = 0; i < 60; ++i) {
    append(a, 1, 10);
    sync();
    log->release_if_full(a, lsn{500}); // The store needs the rest after a crash.
    log->release_if_full(b, lsn{3});
    expected.at(a).released = lsn{500};
    if (i < 45)
      CHECK(kept_bytes() < small_segments.keep_bytes + 4 * small_segments.segment_bytes);
  }
  CHECK(log_of(a).records.base().seq > lsn{400});
  CHECK(log_of(a).records.base().seq <= lsn{500});
  CHECK(log_of(b).records.base().seq == lsn{0});
  CHECK(holds_expected());
}

TEST_CASE_FIXTURE(node_log_fixture, "node_log: a removed replica is gone for good") {
  append(a, 1, 5);
  append(b, 1, 5);
  log->remove(a);
  CHECK(log->replicas() == std::vector{b});
  sync();
  reopen();
  CHECK(log->replicas() == std::vector{b});
  CHECK(log->find(a).error() == ec::corrupt);
}

TEST_CASE_FIXTURE(node_log_fixture, "node_log: a log of a later version is refused") {
  auto header = byte_buffer(segment_header_bytes);
  REQUIRE((*files.open("log/00000000000000000001.seg"))->read(0, header));
  store_u32(header.data() + 8, 99);
  store_u32(header.data() + 12, crc32c(byte_view{header}.first(12)));
  REQUIRE(!(*files.open("log/00000000000000000001.seg"))->write(0, header));
  const auto opened = node_log::open(files, "log", small_segments);
  REQUIRE(!opened);
  CHECK(opened.error() == ec::version_mismatch);
}

TEST_CASE("node_log: any crash keeps what was durable and invents nothing") {
  auto crashes = 0;
  auto losses = 0;
  for (std::uint64_t seed = 0; seed < 200; ++seed) {
    INFO("seed ", seed);
    auto random = random_source{seed};
    auto f = node_log_fixture{};
    for (int step = 0; step < 60; ++step) {
      const auto failure = f.random_step(random);
      if (!failure && !random.chance(0.05))
        continue;
      ++crashes;
      f.files.recover();
      if (random.chance(0.7))
        f.files.power_loss(random);
      losses += f.recover_after_crash() ? 1 : 0;
    }
  }
  CHECK(crashes > 500);
  CHECK(losses > 50);
}
