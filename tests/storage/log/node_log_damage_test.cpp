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
