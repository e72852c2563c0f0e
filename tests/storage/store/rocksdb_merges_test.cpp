#include "actors/base/random.hpp"
#include "storage/store/rocksdb_merges.hpp"
#include "tests/storage/store/contract.hpp"
#include "tests/storage/store/rocksdb_world.hpp"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <future>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include <doctest/doctest.h>
#include <rocksdb/file_system.h>

namespace troupe::test {
namespace {

/// A disk on which merges have `room` bytes. What they free is taken by somebody else.
struct tight_disk final : rocksdb::FileSystemWrapper {
  struct table final : rocksdb::FSWritableFileOwnerWrapper {
    table(std::unique_ptr<FSWritableFile> file, tight_disk* of)
        : FSWritableFileOwnerWrapper{std::move(file)}, disk{of} {}

    using FSWritableFileOwnerWrapper::Append;
    rocksdb::IOStatus Append(
      const rocksdb::Slice& x, const rocksdb::IOOptions& how,
      rocksdb::IODebugContext* dbg) override {
      disk->written += x.size();
      return (disk->used += x.size()) > disk->room ? merge_given_up()
                                                   : target()->Append(x, how, dbg);
    }

    tight_disk* disk;
  };

  tight_disk() : FileSystemWrapper{Default()} {}

  [[nodiscard]] const char* Name() const override { return "tight"; }

  rocksdb::IOStatus NewWritableFile(
    const std::string& name, const rocksdb::FileOptions& how,
    std::unique_ptr<rocksdb::FSWritableFile>* out,
    rocksdb::IODebugContext* dbg) override {
    auto result = target()->NewWritableFile(name, how, out, dbg);
    if (name.ends_with(".sst"))
      *out = std::make_unique<table>(std::move(*out), this);
    return result;
  }

  rocksdb::IOStatus DeleteFile(
    const std::string& name, const rocksdb::IOOptions& how,
    rocksdb::IODebugContext* dbg) override {
    if (name.ends_with(".sst"))
      used = 0;
    return target()->DeleteFile(name, how, dbg);
  }

  rocksdb::IOStatus GetFreeSpace(
    const std::string&, const rocksdb::IOOptions&, std::uint64_t* out,
    rocksdb::IODebugContext*) override {
    *out = roomy_answer_count-- > 0 ? UINT64_MAX : 0;
    return rocksdb::IOStatus::OK();
  }

  std::atomic<int> roomy_answer_count = 0; // After these, it reports no free space.
  std::atomic<std::uint64_t> room = UINT64_MAX;
  std::atomic<std::uint64_t> used = 0;
  std::atomic<std::uint64_t> written = 0;
};

/// Three slots with a family of 600 kB each, in files of 64 KiB.
struct tight_store {
  static constexpr auto family = "family-1";
  static constexpr auto row_count = 600;

  tight_store() {
    auto config = small_stores();
    config.merge_bytes_max = 256 << 10;
    rows = rocksdb_engine{config, env.get()}.open_store(directory.path()).value();
    change(0, true);
    flush(); // The first file goes to the last level as it is.
    for (auto i = 0; i < 3 * row_count; ++i)
      change(i, true);
    flush();
    REQUIRE(rows->compact({}));
  }

  static slot slot_of(int i) { return slot{static_cast<std::uint16_t>(i / row_count)}; }
  static std::string key_of(int i) { return family + std::to_string(10'000 + i); }

  void change(int i, bool exists) {
    auto& bytes = model[i];
    bytes.resize(exists ? 1'000 : 0);
    std::ranges::generate(bytes, [&] { return static_cast<char>(random()); });
    auto x = exists ? put(key_of(i), bytes) : remove(key_of(i));
    x.space = space::fields;
    log.add(write_of(slot_of(i), {x}));
  }

  void forget_slot(int number) {
    for (auto i = 0; i < row_count; ++i)
      model[number * row_count + i].clear();
  }

  void flush() {
    log.apply_rest(*rows);
    REQUIRE(rows->flush());
  }

  void check_rows() {
    for (const auto& [i, bytes] : model)
      REQUIRE(
        rows->get({slot_of(i), space::fields}, key_of(i)).value_or(row{}).bytes == bytes);
  }

  void check_compacts() {
    REQUIRE(rows->compact({}));
    auto bytes = std::uint64_t{0};
    for (const auto& x : rows->files())
      bytes += x.bytes;
    CHECK(bytes < 1'350'000);
    check_rows();
  }

  std::shared_ptr<tight_disk> disk = std::make_shared<tight_disk>();
  std::unique_ptr<rocksdb::Env> env = rocksdb::NewCompositeEnv(disk);
  temporary_directory directory;
  std::shared_ptr<store> rows;
  applied_log log;
  random_source random{1};
  std::map<int, std::string> model;
};

} // namespace

TEST_CASE_FIXTURE(
  tight_store, "rocksdb_merges: a compaction needs room for a few files") {
  disk->room = 250'000;
  change(0, true); // So the flushed file spans all others.
  SUBCASE("after deletes everywhere") {
    for (auto i = 1; i < 3 * row_count; i += 3)
      change(i, false);
  }
  SUBCASE("after the end of a family") {
    log.add(write_of(slot{1}, {end_of_family(family)}));
    forget_slot(1);
  }
  SUBCASE("after the loss of a slot") {
    log.add(slot_move_record{1, move_step::drop, {slot{1}, slot{1}}});
    forget_slot(1);
  }
  flush();
  check_compacts();
  disk->written = 0;
  check_compacts();
  CHECK(disk->written == 0);
}

TEST_CASE_FIXTURE(
  tight_store, "rocksdb_merges: the store outlives a merge that does not fit") {
  for (auto i = 0; i < 3 * row_count; i += 3)
    change(i, false);
  for (const auto room : {0U, 30'000U}) {
    disk->room = room;
    flush();
    CHECK(rows->compact({}).error() == ec::busy);
    check_rows();
    change(1, true);
  }
  disk->room = UINT64_MAX;
  flush();
  check_compacts();
}

TEST_CASE_FIXTURE(
  tight_store,
  "rocksdb_merges: the debt grows with each file long before a flush waits") {
  disk->room = 0;
  disk->roomy_answer_count = 1'000'000;
  auto debts = std::vector<double>{};
  for (auto i = 0; i < 40; ++i) {
    change(i, false);
    flush();
    debts.push_back(rows->merge_debt());
  }
  CHECK(debts[10] == 0);
  CHECK(debts[25] > 0);
  CHECK(debts[39] > debts[38]);
  CHECK(debts[39] < 0.5);
  disk->room = UINT64_MAX;
  REQUIRE(rows->compact({}));
  CHECK(rows->merge_debt() == 0);
}

TEST_CASE_FIXTURE(
  tight_store, "rocksdb_merges: flushes wait for merges only until the disk is full") {
  constexpr auto flush_count = 85; // A flush waits with 80 files.
  disk->room = 0;
  disk->roomy_answer_count = 2 * flush_count;
  auto flushes = std::async(std::launch::async, [this] {
    for (auto i = 0; i < flush_count; ++i) {
      change(i, false);
      flush();
    }
  });
  CHECK(flushes.wait_for(std::chrono::minutes{1}) == std::future_status::ready);
  CHECK(disk->roomy_answer_count < 0); // So one flush has asked again and again.
  disk->room = UINT64_MAX;
  flushes.get();
  check_rows();
}

TEST_CASE_FIXTURE(
  tight_store, "rocksdb_merges: no former row returns, whichever pieces are left out") {
  for (auto round = 0; round < 8; ++round) {
    if (random.chance(0.2)) {
      const auto i = static_cast<int>(random.below(3));
      log.add(slot_move_record{
        static_cast<std::uint64_t>(round + 1),
        move_step::drop,
        {slot_of(i * row_count), slot_of(i * row_count)}});
      forget_slot(i);
    }
    for (auto count = random.below(80); count > 0; --count) {
      const auto which = static_cast<int>(random.below(model.size()));
      change(which, random.chance(0.7));
    }
    flush();
    disk->room = 50'000 + random.below(50'000);
    const auto done = rows->compact({});
    REQUIRE((done || done.error() == ec::busy));
    disk->room = UINT64_MAX;
    check_rows();
  }
}

} // namespace troupe::test
