/// What a store keeps on disk, and how much of it a read needs.
#include "actors/base/random.hpp"
#include "storage/model/store_rows.hpp"
#include "tests/storage/store/contract.hpp"
#include "tests/storage/store/rocksdb_world.hpp"

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include <doctest/doctest.h>
#include <rocksdb/db.h>
#include <rocksdb/perf_context.h>

namespace troupe::test {
namespace {

template <class Condition>
bool eventually(const Condition& holds) {
  for (auto tries = 0; tries < 500; ++tries) {
    if (holds())
      return true;
    std::this_thread::sleep_for(std::chrono::milliseconds{20});
  }
  return false;
}

struct filled_store : store_contract<rocksdb_world> {
  std::string noise(std::size_t bytes) {
    auto result = std::string(bytes, ' ');
    std::ranges::generate(result, [&] { return static_cast<char>(random()); });
    return result;
  }

  /// Writes and flushes `change(i)` for each `i` below `count`.
  template <class Change>
  void write_each(int count, const Change& change) {
    for (auto first = 0; first < count; first += 1'000) {
      auto effects = std::vector<effect>{};
      for (auto i = first; i < std::min(count, first + 1'000); ++i)
        effects.push_back(change(std::to_string(i)));
      write(here, std::move(effects));
    }
    REQUIRE(rows().flush());
  }

  std::uint64_t file_bytes() {
    auto result = std::uint64_t{0};
    for (const auto& x : rows().files())
      result += x.bytes;
    return result;
  }

  /// Reads the files alone, as an earlier version does.
  int expiry_entry_count() {
    rocksdb::DB* opened = nullptr;
    const auto name = "copy-" + std::to_string(++copy_count);
    REQUIRE(rows().copy_to(name));
    REQUIRE(
      rocksdb::DB::OpenForReadOnly({}, world.directory() + "/" + name, &opened).ok());
    const auto files = std::unique_ptr<rocksdb::DB>{opened};
    const auto i = std::unique_ptr<rocksdb::Iterator>{files->NewIterator({})};
    auto result = 0;
    for (i->Seek(own_key(own_row::expiry)); i->Valid(); i->Next())
      ++result;
    return result;
  }

  void compact_garbage() {
    const auto before = file_bytes();
    REQUIRE(rows().has_much_garbage());
    CHECK(rows().compact({}).value().empty());
    CHECK(file_bytes() < before / 10);
    CHECK_FALSE(rows().has_much_garbage());
  }

  random_source random{1};
  int copy_count = 0;
};

} // namespace

TEST_CASE_FIXTURE(filled_store, "rocksdb_store: a row has one expiry time on disk") {
  write_each(20, [](const auto& key) { return put_until(key, 1'000); });
  CHECK(expiry_entry_count() == 20);
  crash();
  for (auto at_ms = std::uint64_t{1'001}; at_ms < 1'003; ++at_ms)
    write_each(20, [&](const auto& key) { return put_until(key, at_ms); });
  CHECK(expiry_entry_count() == 20);
  write_each(20, [](const auto& key) {
    return effect{key, row{1, 8, 2'000, {}}, space::keys, row_patch{7, 1, 0}};
  });
  CHECK(expiry_entry_count() == 20);
  write_each(5, [](const auto& key) { return remove(key); });
  CHECK(expiry_entry_count() == 15);
  write_each(20, [](const auto& key) { return put(key, "for ever"); });
  CHECK(expired(rows(), 2'000).empty());
  CHECK(expiry_entry_count() == 0);
}

TEST_CASE_FIXTURE(
  filled_store, "rocksdb_store: deleted rows are garbage until compacted") {
  write_each(3'000, [&](const auto& key) { return put(key, noise(200)); });
  CHECK_FALSE(rows().has_much_garbage());
  write_each(100, [](const auto& key) { return remove(key); });
  CHECK_FALSE(rows().has_much_garbage());
  SUBCASE("one by one") {
    write_each(3'000, [](const auto& key) { return remove(key); });
  }
  SUBCASE("with their slot") {
    log.add(slot_move_record{1, move_step::drop, {here, here}});
    write(slot{8}, {put("other", "1")});
    REQUIRE(rows().flush());
  }
  CHECK(rows().has_much_garbage());
  crash();
  compact_garbage();
}

TEST_CASE_FIXTURE(filled_store, "rocksdb_store: a few large deleted rows are garbage") {
  write_each(1'000, [](const auto& key) { return put("small" + key, "1"); });
  write_each(10, [&](const auto& key) { return put(key, noise(100'000)); });
  write_each(10, [](const auto& key) { return remove(key); });
  compact_garbage();
}

TEST_CASE_FIXTURE(
  filled_store, "rocksdb_store: a file that outlives its compaction is deleted") {
  namespace fs = std::filesystem;
  write_each(10, [](const auto& key) { return put(key, "1"); });
  auto replaced = fs::path{};
  for (const auto& x : fs::recursive_directory_iterator{world.directory()})
    if (x.path().extension() == ".sst")
      replaced = x.path();
  const auto kept = fs::path{world.directory()} / "kept";
  fs::create_hard_link(replaced, kept);
  write_each(10, [](const auto& key) { return put(key, "2"); });
  REQUIRE(rows().compact({}));
  // RocksDB's own thread may still be deleting the file. Meanwhile, no other one touches it.
  REQUIRE(eventually([&] { return !fs::exists(replaced); }));
  fs::create_hard_link(kept, replaced); // As if a reader had used it.
  CHECK(eventually([&] {
    write_each(1, [](const auto& key) { return put(key, "3"); });
    return !fs::exists(replaced);
  }));
  CHECK(rows().get(here, "5").has_value());
}

TEST_CASE_FIXTURE(filled_store, "rocksdb_store: a read of a large file loads little") {
  constexpr auto row_count = 300'000; // Their filter alone exceeds a part of the cache.
  constexpr auto read_count = 200;
  write_each(row_count, [](const auto& key) { return put(key, "1"); });
  REQUIRE(rows().compact({}));
  rocksdb::SetPerfLevel(rocksdb::PerfLevel::kEnableCount);
  rocksdb::get_perf_context()->Reset();
  for (auto i = 0; i < read_count; ++i)
    REQUIRE(rows().get(here, std::to_string(random.below(row_count))));
  CHECK(rocksdb::get_perf_context()->block_read_byte > 0);
  CHECK(rocksdb::get_perf_context()->block_read_byte / read_count < 16'000);
}

TEST_CASE_FIXTURE(
  filled_store, "rocksdb_store: a cache that has few of the rows is seldom asked") {
  write_each(2'000, [&](const auto& key) { return put(key, noise(200)); });
  crash();
  evict_files(rows());
  const auto cold_count = [&](const std::string& key) {
    auto result = 0;
    for (auto i = 0; i < 1'000; ++i)
      result += rows().try_get(here, key).is_cold ? 1 : 0;
    return result;
  };
  CHECK(cold_count("7") == 1'000);
  write(here, {put("buffered", "1")});
  CHECK(cold_count("buffered") == 0);
  REQUIRE(rows().get(here, "7"));
  const auto until_it_notices = cold_count("7");
  CHECK(until_it_notices > 0);
  CHECK(until_it_notices < 100);
}

} // namespace troupe::test
