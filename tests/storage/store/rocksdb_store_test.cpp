#include "actors/base/random.hpp"
#include "storage/model/storage.pb.h"
#include "storage/model/store_rows.hpp"
#include "storage/store/rocksdb_copy.hpp"
#include "tests/storage/store/contract.hpp"
#include "tests/storage/store/rocksdb_world.hpp"

#include <algorithm>
#include <atomic>
#include <filesystem>
#include <fstream>
#include <memory>
#include <set>
#include <string>
#include <thread>
#include <vector>

#include <doctest/doctest.h>
#include <rocksdb/db.h>
#include <sys/uio.h>

TYPE_TO_STRING_AS("rocksdb", troupe::test::rocksdb_world);

namespace troupe::test {
namespace {

TROUPE_TEST_STORE(rocksdb_world);

using contract = store_contract<rocksdb_world>;

/// Returns the only file with rows.
std::filesystem::path file_of_rows(const std::string& directory) {
  auto result = std::filesystem::path{};
  for (const auto& x : std::filesystem::directory_iterator{directory + "/db-1"}) {
    if (x.path().extension() == ".sst") {
      REQUIRE(result.empty());
      result = x.path();
    }
  }
  REQUIRE(!result.empty());
  return result;
}

void flip_a_bit(const std::filesystem::path& path, std::streamoff offset) {
  auto file = std::fstream{path, std::ios::in | std::ios::out | std::ios::binary};
  file.seekg(offset);
  auto byte = static_cast<char>(file.get() ^ 1);
  file.seekp(offset);
  file.put(byte);
  REQUIRE(file.good());
}

ec code_of_open(rocksdb_world& world) {
  auto opened = world.open();
  REQUIRE(!opened);
  return code_of(opened.error());
}

/// A flushed and closed store. Its rows fill several blocks. The first block has "a" and
/// none of the store's own rows.
struct flushed_store : contract {
  flushed_store() {
    write(here, {put("a", "1"), put("b", std::string(9'000, 'x'))});
    REQUIRE(rows().flush());
    world.end();
  }
};

} // namespace

TEST_CASE_FIXTURE(flushed_store, "rocksdb_store: rows on disk are not read by surprise") {
  world.start();
  evict_files(rows());
  CHECK(rows().try_get(here, "a").is_cold);
  CHECK(rows().get(here, "a")->bytes == "1");
  CHECK(rows().try_get(here, "a").value.value().bytes == "1");
}

TEST_CASE_FIXTURE(flushed_store, "rocksdb_store: a row in the page cache is not cold") {
  world.start();
  // Some file systems, such as tmpfs, cannot promise not to wait.
  const auto descriptor = ::open(file_of_rows(world.directory()).c_str(), O_RDONLY);
  auto byte = char{};
  const auto piece = iovec{&byte, 1};
  REQUIRE(pread(descriptor, &byte, 1, 0) == 1);
  const auto can_promise = preadv2(descriptor, &piece, 1, 0, RWF_NOWAIT) == 1;
  close(descriptor);
  const auto found = rows().try_get(here, "a");
  CHECK(found.is_cold == !can_promise);
  CHECK(found.value.has_value() == can_promise);
}

TEST_CASE("rocksdb_store: a row in a file that is not open is cold, and not damaged") {
  auto config = small_stores();
  config.open_files_max = 20;
  config.merge_bytes_max = std::uint64_t{1} << 20;
  const auto directory = temporary_directory{};
  const auto rows = storage::rocksdb_engine{config}.open_store(directory.path()).value();
  auto log = applied_log{};
  auto random = random_source{1};
  auto value = std::string(std::size_t{300} << 10, ' ');
  std::ranges::generate(value, [&] { return static_cast<char>(random()); });
  constexpr auto count = 50;
  for (auto i = 0; i < count; ++i) {
    log.add(write_of(here, {put(std::to_string(i), value)}));
    log.apply_rest(*rows);
  }
  REQUIRE(rows->compact({}));
  REQUIRE(rows->files().size() > config.open_files_max);
  for (auto i = 0; i < count; ++i)
    CHECK(rows->try_get(here, std::to_string(i)).is_cold);
  CHECK(rows->get(here, "0")->bytes == value);

  SUBCASE("and a compaction frees the space of deleted rows") {
    for (auto i = 0; i < count; ++i)
      log.add(write_of(here, {remove(std::to_string(i))}));
    log.apply_rest(*rows);
    CHECK(rows->compact({}).value().empty());
    auto bytes = std::uint64_t{0};
    for (const auto& x : rows->files())
      bytes += x.bytes;
    CHECK(bytes < value.size());
  }
}

TEST_CASE("rocksdb_store: a flush leaves its file open, so that no reader opens it") {
  auto config = small_stores();
  config.open_files_max = 20; // RocksDB itself then opens only two ingested files.
  const auto directory = temporary_directory{};
  const auto rows = storage::rocksdb_engine{config}.open_store(directory.path()).value();
  auto log = applied_log{};
  for (const auto* key : {"a", "b", "c"}) {
    log.add(write_of(here, {put(key, "1")}));
    log.apply_rest(*rows);
    REQUIRE(rows->flush());
  }
  auto open_files = std::set<std::filesystem::path>{};
  for (const auto& x : std::filesystem::directory_iterator{"/proc/self/fd"}) {
    auto is_closed = std::error_code{};
    open_files.insert(std::filesystem::read_symlink(x.path(), is_closed));
  }
  REQUIRE(rows->files().size() == 3);
  for (const auto& x : rows->files())
    CHECK(open_files.contains(std::filesystem::canonical(x.path)));
}

TEST_CASE("rocksdb_store: equal logs make equal digests, however they were applied") {
  auto at_once = contract{};
  auto in_parts = contract{};
  CHECK(at_once.rows().digest_of_now()() == in_parts.rows().digest_of_now()());
  for (auto i = 0; i < 20; ++i) {
    auto key = std::string(1, static_cast<char>('a' + i % 7));
    auto write = write_of(here, {i % 5 == 4 ? remove(key) : put(key, std::to_string(i))});
    at_once.log.add(write);
    in_parts.log.add(write);
    in_parts.log.apply_rest(in_parts.rows());
    if (i % 6 == 5)
      REQUIRE(in_parts.rows().flush());
  }
  CHECK(at_once.rows().digest_of_now()() != in_parts.rows().digest_of_now()());
  at_once.log.apply_rest(at_once.rows());
  CHECK(at_once.rows().digest_of_now()() == in_parts.rows().digest_of_now()());
  in_parts.crash();
  in_parts.log.apply_rest(in_parts.rows());
  CHECK(at_once.rows().digest_of_now()() == in_parts.rows().digest_of_now()());
}

TEST_CASE("rocksdb_store: digests are equal before and after a search for expired rows") {
  auto searched = contract{};
  auto other = contract{};
  for (auto* x : {&searched, &other}) {
    x->write(here, {put_until("a", 1'000)});
    x->write(here, {remove("a")});
  }
  CHECK(expired(searched.rows(), 1'000).empty());
  CHECK(searched.rows().digest_of_now()() == other.rows().digest_of_now()());
}

TEST_CASE("rocksdb_store: nothing is written that was not flushed") {
  auto t = contract{};
  t.write(here, {put("a", "1")});
  REQUIRE(t.rows().flush());
  t.write(here, {put("a", "2")});
  t.crash();
  CHECK(scanned(t.rows(), here) == "a=1 ");
}

TEST_CASE("rocksdb_store: flushes and reads go on beside applying") {
  auto t = contract{};
  auto& rows = t.rows();
  auto done = std::atomic<bool>{false};
  auto flushed = std::atomic<lsn>{};
  auto in_order = std::atomic<bool>{true};
  auto flusher = std::thread{[&] {
    while (!done && in_order) {
      auto at = rows.flush();
      in_order = at && at->seq >= flushed.load();
      if (in_order)
        flushed = at->seq;
    }
  }};
  auto torn_count = 0;
  auto reader = std::thread{[&] {
    while (!done) {
      auto now = rows.snapshot();
      torn_count += now->get(here, "a") == now->get(here, "b") ? 0 : 1;
    }
  }};
  for (auto i = 0; i < 2'000 || (in_order && flushed.load() == lsn{0}); ++i)
    t.write(here, {put("a", std::to_string(i)), put("b", std::to_string(i))});
  done = true;
  flusher.join();
  reader.join();
  CHECK(torn_count == 0);
  CHECK(in_order);
  CHECK(flushed.load() <= t.log.end().seq);
  t.crash();
  CHECK(t.rows().load()->at.seq >= flushed.load());
}

TEST_CASE("rocksdb_engine: many stores open at once and share its memory") {
  auto engine = storage::rocksdb_engine{small_stores()};
  auto root = temporary_directory{};
  auto stores = std::vector<std::shared_ptr<store>>(6);
  auto threads = std::vector<std::thread>{};
  for (std::size_t i = 0; i < stores.size(); ++i) {
    auto directory = root.path() + "/" + std::to_string(i);
    std::filesystem::create_directory(directory);
    threads.emplace_back([&, i, directory] {
      if (auto opened = engine.open_store(directory))
        stores[i] = std::move(*opened);
    });
  }
  for (auto& x : threads)
    x.join();
  for (auto& x : stores) {
    REQUIRE(x != nullptr);
    auto log = applied_log{};
    log.add(write_of(here, {put("a", "1")}));
    log.apply_rest(*x);
    CHECK(x->flush());
  }
}

TEST_CASE("rocksdb_store: a block that rotted is never read as rows") {
  auto t = flushed_store{};
  flip_a_bit(file_of_rows(t.world.directory()), 5);
  t.world.start();
  SUBCASE("by key") {
    CHECK_THROWS_AS(static_cast<void>(t.rows().get(here, "a")), unreadable_row);
  }
  SUBCASE("by key, after a reader that must not wait has left it alone") {
    CHECK(t.rows().try_get(here, "a").is_cold);
    CHECK(t.rows().flush());
    CHECK_THROWS_AS(static_cast<void>(t.rows().get(here, "a")), unreadable_row);
  }
  SUBCASE("by a scan") { CHECK_THROWS_AS(scanned(t.rows(), here), unreadable_row); }
  SUBCASE("by a snapshot") {
    CHECK_THROWS_AS(
      static_cast<void>(t.rows().snapshot()->get(here, "a")), unreadable_row);
  }
  // All later operations fail, and the next start knows of the damage.
  CHECK(code_of(t.rows().apply({{make_write(1, 2)}, {}})) == ec::corrupt);
  auto flushed = t.rows().flush();
  REQUIRE(!flushed);
  CHECK(code_of(flushed.error()) == ec::corrupt);
  t.world.end();
  flip_a_bit(file_of_rows(t.world.directory()), 5); // The mark stays.
  CHECK(code_of_open(t.world) == ec::corrupt);
}

TEST_CASE("rocksdb_store: damage that only a copy meets ends the store, too") {
  auto t = flushed_store{};
  t.world.start();
  const auto file = file_of_rows(t.world.directory());
  flip_a_bit(file, static_cast<std::streamoff>(std::filesystem::file_size(file) - 1));
  REQUIRE(t.rows().get(here, "a"));
  CHECK(!t.rows().copy_to("copy"));
  CHECK(code_of(t.rows().apply({{make_write(1, 2)}, {}})) == ec::corrupt);
}

TEST_CASE("rocksdb_engine: a store that lost a file is damaged") {
  auto t = flushed_store{};
  auto directory = std::filesystem::path{t.world.directory()};
  SUBCASE("with rows") { std::filesystem::remove(file_of_rows(directory)); }
  SUBCASE("with its list of files") {
    std::filesystem::remove(directory / "db-1/CURRENT");
  }
  SUBCASE("all of them") { std::filesystem::remove_all(directory / "db-1"); }
  SUBCASE("cut short") {
    auto file = file_of_rows(directory);
    std::filesystem::resize_file(file, std::filesystem::file_size(file) - 1);
  }
  CHECK(code_of_open(t.world) == ec::corrupt);
}

TEST_CASE("rocksdb_engine: a directory that cannot be read is no damage") {
  auto engine = storage::rocksdb_engine{small_stores()};
  auto root = temporary_directory{};
  auto opened = engine.open_store(root.path() + "/none");
  REQUIRE(!opened);
  CHECK(code_of(opened.error()) != ec::corrupt);
}

TEST_CASE("rocksdb_engine: a store of a later version is refused by name") {
  auto t = flushed_store{};
  rocksdb::DB* opened = nullptr;
  REQUIRE(rocksdb::DB::Open({}, t.world.directory() + "/db-1", &opened).ok());
  auto rows = std::unique_ptr<rocksdb::DB>{opened};
  auto later = v1::Applied{};
  later.set_format(99);
  REQUIRE(rows->Put({}, own_key(own_row::applied), later.SerializeAsString()).ok());
  rows.reset();
  CHECK(code_of_open(t.world) == ec::version_mismatch);
}

TEST_CASE("rocksdb_engine: what CURRENT_DB does not name is no store") {
  auto t = flushed_store{};
  std::filesystem::remove(std::filesystem::path{t.world.directory()} / "CURRENT_DB");
  t.world.start();
  CHECK(scanned(t.rows(), here).empty());
}

TEST_CASE("rocksdb_store: a digest does not change with the store") {
  auto t = contract{};
  t.write(here, {put("a", "1")});
  const auto before = t.rows().digest_of_now();
  const auto digest = before();
  t.write(here, {put("a", "2")});
  CHECK(before() == digest);
  CHECK(t.rows().digest_of_now()() != digest);
}

// -- copies

TEST_CASE("rocksdb_store: a copy has everything that was applied, flushed or not") {
  auto t = contract{};
  t.write(here, {put("a", "1")});
  REQUIRE(t.rows().flush());
  t.write(here, {put("a", "2"), put("b", "2")});
  const auto copy = t.rows().copy_to("copy-1");
  REQUIRE_MESSAGE(copy, render(copy.error()));
  CHECK(copy->at == t.log.end());
  t.write(here, {put("a", "3")});
  const auto directory = std::filesystem::path{t.world.directory()};
  CHECK(*check_copy((directory / "copy-1").string()) == copy->at);

  const auto another = t.rows().copy_to("copy-2");
  REQUIRE(another);
  CHECK(another->database == copy->database);
  CHECK(another->at == t.log.end());

  std::filesystem::rename(directory / "copy-1", directory / "db-2");
  const auto opened = t.world.open(store_number{2});
  REQUIRE_MESSAGE(opened, render(opened.error()));
  CHECK(scanned(**opened, here) == "a=2 b=2 ");
  CHECK((*opened)->load()->at == copy->at);
  CHECK(scanned(t.rows(), here) == "a=3 b=2 ");
}

TEST_CASE("rocksdb_store: a check of a copy changes no file, and finds each damage") {
  auto t = flushed_store{};
  t.world.start();
  REQUIRE(t.rows().copy_to("copy-1"));
  const auto directory = std::filesystem::path{t.world.directory()} / "copy-1";
  const auto names = [&] {
    auto result = std::set<std::string>{};
    for (const auto& x : std::filesystem::directory_iterator{directory})
      result.insert(x.path().filename().string());
    return result;
  };
  const auto before = names();
  REQUIRE(check_copy(directory.string()));
  CHECK(names() == before);
  auto rows = std::filesystem::path{};
  for (const auto& x : std::filesystem::directory_iterator{directory})
    if (x.path().extension() == ".sst")
      rows = x.path();
  REQUIRE(!rows.empty());
  SUBCASE("a bit") {
    // A copy, because the file of the store is the same.
    std::filesystem::copy(rows, directory / "x");
    std::filesystem::rename(directory / "x", rows);
    flip_a_bit(rows, 5);
  }
  SUBCASE("a file") { std::filesystem::remove(rows); }
  const auto found = check_copy(directory.string());
  REQUIRE(!found);
  CHECK(code_of(found.error()) == ec::corrupt);
}

} // namespace troupe::test
