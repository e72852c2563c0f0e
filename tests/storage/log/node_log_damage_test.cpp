// Damage of the log that all replicas of a node share.
#include "tests/storage/log/node_log_fixture.hpp"

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include <doctest/doctest.h>

using namespace troupe;
using namespace troupe::storage;
using namespace troupe::storage::test;

namespace {

struct damaged_log_fixture : node_log_fixture {
  damaged_log_fixture() {
    for (std::uint64_t i = 1; i <= 12; ++i) {
      append(a, i, 4);
      if (i % 3 == 0)
        append(b, 1, 2);
      sync();
    }
    log->save(a, {epoch{12}, replica_id{3}});
    expected.at(a).saved = {{epoch{12}, replica_id{3}}};
    sync();
    log->state_all();
    sync();
    REQUIRE(segment_count() > 2);
  }

  struct place {
    std::string path;
    found_frame frame;
  };

  /// All frames, without their payloads.
  std::vector<place> frames() {
    auto result = std::vector<place>{};
    const auto segments = list_segments(files, "log");
    for (auto segment : *segments) {
      const auto path = "log/" + segment_name(segment);
      const auto bytes = read_file(files, path, 1'000'000);
      scan_frames(*bytes, 0, segment, [&](const found_frame& x) {
        result.push_back({path, {x.header, x.offset, std::nullopt}});
      });
    }
    return result;
  }

  /// Returns whether the log has everything of a replica. Otherwise it must know that the
  /// replica is damaged.
  bool has_everything(const log_key& key) {
    const auto found = log->find(key);
    if (!found) {
      REQUIRE(found.error() == ec::corrupt);
      return false;
    }
    const auto& x = expected.at(key);
    REQUIRE((*found)->hard == x.saved.back());
    REQUIRE(holds(key, x.records));
    return true;
  }
};

} // namespace

TEST_CASE_FIXTURE(
  damaged_log_fixture, "node_log: a flipped bit harms at most the replica that it hits") {
  auto harmed = 0;
  for (const auto& [path, given_frame] : frames()) {
    const auto& frame = given_frame;
    INFO("frame ", frame.header.number);
    const auto hit = frame.header.of;
    for (auto offset = frame.offset; offset < frame.end(); offset += 13) {
      auto damaged = files;
      damaged.flip_bit(path, offset, static_cast<unsigned>(offset % 8));
      log = *node_log::open(damaged, "log", small_segments);
      REQUIRE(has_everything(hit == a ? b : a));
      harmed += has_everything(hit) ? 0 : 1;
      log.reset();
    }
  }
  CHECK(harmed > 100);
}

TEST_CASE_FIXTURE(
  damaged_log_fixture, "node_log: damage is still known after more starts and writes") {
  auto all = frames();
  const auto hit = std::ranges::find_if(all, [this](const place& x) {
    return x.frame.header.of == a && x.frame.header.kind == frame_kind::records;
  });
  files.flip_bit(hit->path, hit->frame.offset + 3, 1);
  for (auto i = 0; i < 30; ++i) {
    reopen();
    REQUIRE(log->find(a).error() == ec::corrupt);
    append(b, 2, 5);
    for (auto j = 0; j < 4; ++j) {
      REQUIRE(!log->clean());
      REQUIRE(!log->sync());
      REQUIRE(!log->finish_jobs());
    }
  }
  CHECK(has_everything(b));
}

TEST_CASE_FIXTURE(damaged_log_fixture, "node_log: a missing file is noticed") {
  const auto segments = *list_segments(files, "log");
  const auto remove = [this](segment_number x) {
    REQUIRE(!files.remove("log/" + segment_name(x)));
    reopen();
  };
  SUBCASE("the oldest") {
    remove(segments.front());
    CHECK(!has_everything(a));
    CHECK(!has_everything(b));
  }
  SUBCASE("one in the middle") {
    remove(segments[1]);
    CHECK(!has_everything(a));
  }
  SUBCASE("the one that is written to") { // Behind it is the next one, still empty.
    remove(segments[segments.size() - 2]);
    CHECK(!has_everything(a));
  }
  SUBCASE("all") {
    for (auto x : segments)
      REQUIRE(!files.remove("log/" + segment_name(x)));
    reopen();
    CHECK(!has_everything(a));
    CHECK(!has_everything(b));
  }
}

TEST_CASE_FIXTURE(
  damaged_log_fixture, "node_log: what was never synced is dropped without damage") {
  append(a, 13, 2);
  append(b, 2, 2);
  append(a, 13, 2);
  REQUIRE(!log->write());
  const auto all = frames();
  const auto& torn = all[all.size() - 3]; // The first of the three.
  REQUIRE(torn.frame.header.count == 2);
  SUBCASE("its header") { files.flip_bit(torn.path, torn.frame.offset + 20, 1); }
  SUBCASE("its records") { files.flip_bit(torn.path, torn.frame.end() - 20, 1); }
  expected.at(a).records.resize(48);
  expected.at(b).records.resize(8);
  reopen();
  CHECK(has_everything(a));
  CHECK(has_everything(b));
  append(a, 14, 1); // Shorter than what was dropped.
  sync();
  reopen();
  CHECK(has_everything(a));
  CHECK(has_everything(b));
}

TEST_CASE_FIXTURE(
  damaged_log_fixture, "node_log: a lost end is damage at each later start") {
  append(a, 13, 2);
  sync();
  const auto last = frames().back();
  const auto file = std::move(*files.open(last.path));
  const auto length = *file->size();
  const auto zeros = byte_buffer(last.frame.header.bytes());
  SUBCASE("the file ends in a frame") { REQUIRE(!file->truncate(last.frame.end() - 20)); }
  SUBCASE("the file ends before a frame") { REQUIRE(!file->truncate(last.frame.offset)); }
  SUBCASE("the file is empty") { REQUIRE(!file->truncate(0)); }
  SUBCASE("zeros") {
    REQUIRE(!log->mark_synced());
    REQUIRE(!file->write(last.frame.offset, zeros));
    CHECK(*file->size() == length);
  }
  const auto successor = log_key{a.shard, replica_id{2}};
  for (auto i = 0; i < 3; ++i) {
    reopen();
    CHECK((i > 0 || log->lost_its_end()));
    CHECK(!has_everything(a));
    CHECK(!has_everything(b)); // The missing frames may have been its own.
    CHECK(static_cast<bool>(log->find(successor)) == (i == 2));
    if (i == 1)
      log->create(successor, {epoch{1}, {}});
    REQUIRE(!log->sync());
  }
}

TEST_CASE_FIXTURE(
  damaged_log_fixture, "node_log: the loss of unused space is no damage") {
  const auto last = frames().back();
  REQUIRE(!log->mark_synced());
  REQUIRE(!(*files.open(last.path))->truncate(last.frame.end() + frame_header_bytes));
  for (auto i = 0; i < 2; ++i) {
    reopen();
    CHECK(has_everything(a));
    CHECK(has_everything(b));
  }
}

TEST_CASE_FIXTURE(damaged_log_fixture, "node_log: the mark names only what was synced") {
  append(a, 13, 2);
  REQUIRE(!log->mark_synced());
  expected.at(a).records.resize(48);
  reopen();
  CHECK(has_everything(a));
}

TEST_CASE_FIXTURE(
  damaged_log_fixture, "node_log: damaged records that the store has only shorten it") {
  const auto all = frames();
  const auto hit = std::ranges::find_if(all, [this](const place& x) {
    return x.frame.header.of == a && x.frame.header.first.seq == lsn{5};
  });
  files.flip_bit(hit->path, hit->frame.end() - 20, 1); // Records 5 to 8, of epoch 2.
  SUBCASE("at the start") {
    reopen();
    CHECK(!log->shorten_to(a, {epoch{1}, lsn{4}}));
    REQUIRE(log->shorten_to(a, {epoch{2}, lsn{8}}));
  }
  SUBCASE("when they are read") {
    log->release_if_full(a, lsn{7});
    CHECK(log->read(a, lsn{5}, 1).error() == ec::corrupt);
    log->release_if_full(a, lsn{8});
    CHECK(log->read(a, lsn{5}, 1).error() == ec::not_found);
    CHECK(log->take_harmless().contains(a));
  }
  expected.at(a).released = lsn{8};
  sync();
  reopen();
  CHECK(has_everything(a));
  CHECK(log_of(a).records.base() == position{epoch{2}, lsn{8}});
}

TEST_CASE_FIXTURE(
  damaged_log_fixture, "node_log: what is left of a damaged replica is never deleted") {
  const auto all = frames();
  const auto hit = std::ranges::find_if(all, [this](const place& x) {
    return x.frame.header.of == a && x.frame.header.first.seq == lsn{5};
  });
  files.flip_bit(hit->path, hit->frame.end() - 20, 1);
  reopen();
  const auto write_on = [this](int rounds) {
    for (auto i = 0; i < rounds; ++i) {
      append(b, 2, 5);
      release(b, log_of(b).records.end().seq);
      sync();
    }
  };
  SUBCASE("it can be salvaged") {
    write_on(2);
    reopen();
    auto behind = std::size_t{0};
    const auto end = log->salvage(a, {epoch{1}, lsn{2}}, {}, [&behind](auto records) {
      behind += records.size();
      return error{};
    });
    REQUIRE(end);
    CHECK(*end == position{epoch{1}, lsn{4}});
    CHECK(behind == 40);
    sync();
    reopen();
    CHECK(log_of(a).records.end() == *end);
    CHECK(log_of(a).hard == hard_state{epoch{13}, {}});
  }
  SUBCASE("a log that is too long renames its segments") {
    write_on(100);
    CHECK(!files.open(hit->path));
    CHECK(files.open(hit->path + ".kept"));
  }
}

TEST_CASE_FIXTURE(
  damaged_log_fixture, "node_log: a long log renames no more segments than it must") {
  constexpr auto old_max = small_segments.keep_bytes / small_segments.segment_bytes;
  while (segment_count() < 3 * old_max) {
    append(a, 13, 8);
    sync();
  }
  const auto before = *list_segments(files, "log");
  const auto all = frames();
  const auto damage = [&](const log_key& of, lsn first) {
    const auto hit = std::ranges::find_if(all, [&](const place& x) {
      return x.frame.header.of == of && x.frame.header.kind == frame_kind::records
             && x.frame.header.first.seq == first;
    });
    REQUIRE(hit != all.end());
    files.flip_bit(hit->path, hit->frame.end() - 20, 1);
  };
  damage(a, lsn{5}); // Records 5 to 8.
  SUBCASE("none without a whole replica") {
    damage(b, lsn{3});
    for (auto i = 0; i < 2; ++i) {
      reopen();
      REQUIRE(!has_everything(a));
      REQUIRE(!has_everything(b));
      sync();
    }
    CHECK(list_segments(files, "log")->front() == before.front());
    auto behind = std::size_t{0};
    const auto end = log->salvage(a, {epoch{1}, lsn{2}}, {}, [&behind](auto records) {
      behind += records.size();
      return error{};
    });
    REQUIRE(end);
    CHECK(*end == position{epoch{1}, lsn{4}});
    CHECK(behind == expected.at(a).records.size() - 8);
  }
  SUBCASE("beside a whole replica, those that exceed keep_bytes") {
    reopen();
    release(b, log_of(b).records.end().seq);
    sync();
    CHECK(files.open("log/" + segment_name(before.front()) + ".kept"));
    CHECK(
      segment_count() == old_max + 2); // With the one that is written to, and the next.
  }
}
