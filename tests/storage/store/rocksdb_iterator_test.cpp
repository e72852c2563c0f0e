// The guards against faults of RocksDB (docs/internals/rocksdb.md).
#include "storage/store/rocksdb_iterator.hpp"
#include "storage/store/rocksdb_read_watch.hpp"
#include "storage/store/store_wire.hpp"
#include "tests/storage/store/contract.hpp"
#include "tests/storage/store/rocksdb_world.hpp"

#include <atomic>
#include <filesystem>
#include <fstream>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>
#include <rocksdb/compaction_filter.h>
#include <rocksdb/sst_file_writer.h>
#include <rocksdb/utilities/stackable_db.h>

namespace troupe::test {
namespace {

std::unique_ptr<rocksdb::DB>
open_plain(rocksdb::Options options, const std::string& path) {
  options.create_if_missing = true;
  options.disable_auto_compactions = true;
  rocksdb::DB* result = nullptr;
  REQUIRE(rocksdb::DB::Open(options, path, &result).ok());
  return std::unique_ptr<rocksdb::DB>{result};
}

void ingest_rows(rocksdb::DB& into, const std::map<std::string, std::string>& rows) {
  const auto path = into.GetName() + "/new";
  auto file = rocksdb::SstFileWriter{rocksdb::EnvOptions{}, into.GetOptions()};
  REQUIRE(file.Open(path).ok());
  for (const auto& x : rows)
    REQUIRE(file.Put(x.first, x.second).ok());
  REQUIRE(file.Finish().ok());
  REQUIRE(into.IngestExternalFile({path}, {}).ok());
}

/// All reads of the file `bad_path` fail.
struct bad_sectors final : rocksdb::FileSystemWrapper {
  struct file final : rocksdb::FSRandomAccessFileOwnerWrapper {
    using FSRandomAccessFileOwnerWrapper::FSRandomAccessFileOwnerWrapper;

    rocksdb::IOStatus Read(
      std::uint64_t offset, std::size_t bytes, const rocksdb::IOOptions& options,
      rocksdb::Slice* result, char* scratch,
      rocksdb::IODebugContext* dbg) const override {
      return path == of->bad_path
               ? rocksdb::IOStatus::IOError(path)
               : target()->Read(offset, bytes, options, result, scratch, dbg);
    }

    const bad_sectors* of = nullptr;
    std::string path;
  };

  bad_sectors() : FileSystemWrapper{rocksdb::FileSystem::Default()} {}
  [[nodiscard]] const char* Name() const override { return "bad-sectors"; }

  rocksdb::IOStatus NewRandomAccessFile(
    const std::string& path, const rocksdb::FileOptions& options,
    std::unique_ptr<rocksdb::FSRandomAccessFile>* result,
    rocksdb::IODebugContext* dbg) override {
    auto status = target()->NewRandomAccessFile(path, options, result, dbg);
    auto made = std::make_unique<file>(std::move(*result));
    made->of = this;
    made->path = path;
    *result = std::move(made);
    return status;
  }

  std::string bad_path;
};

/// Acts like a compaction that drops the error of its first read, and so finds no rows.
struct dropped_error final : rocksdb::CompactionFilter {
  [[nodiscard]] const char* Name() const override { return "dropped-error"; }

  bool Filter(int, const rocksdb::Slice&, const rocksdb::Slice&, std::string*, bool*)
    const override {
    return is_on && rocksdb::Status::Corruption("dropped").IsCorruption();
  }

  std::atomic<bool> is_on = false;
};

/// Its first iterator ends before the key "b", although no read fails.
struct short_first_scan final : rocksdb::StackableDB {
  using StackableDB::NewIterator;
  using StackableDB::StackableDB;

  rocksdb::Iterator* NewIterator(
    const rocksdb::ReadOptions& asked, rocksdb::ColumnFamilyHandle* family) override {
    auto how = asked;
    if (std::exchange(is_first, false))
      how.iterate_upper_bound = &end;
    return StackableDB::NewIterator(how, family);
  }

  bool is_first = true;
  rocksdb::Slice end{"b"};
};

/// One level, with a file for each of the keys "a", "b" and "c".
struct three_tables {
  three_tables() {
    auto options = watched_options();
    options.env = env.get();
    options.compaction_filter = &filter;
    rows = open_plain(options, directory.path());
    for (const auto* key : {"a", "b", "c"})
      ingest_rows(*rows, {{key, std::string(3 << 20, 'v')}}); // A census takes two steps.
  }

  [[nodiscard]] std::vector<std::string> paths() const {
    auto found = std::vector<rocksdb::LiveFileMetaData>{};
    rows->GetLiveFilesMetaData(&found);
    auto result = std::vector<std::string>{};
    for (const auto& x : found)
      result.push_back(x.db_path + x.name);
    return result;
  }

  temporary_directory directory;
  std::shared_ptr<bad_sectors> files = std::make_shared<bad_sectors>();
  std::shared_ptr<rocksdb::Env> env = make_watched_env(*rocksdb::NewCompositeEnv(files));
  dropped_error filter;
  std::shared_ptr<rocksdb::DB> rows;
};

TEST_CASE_FIXTURE(
  three_tables, "checked_iterator: a failure at the beginning of a later file sticks") {
  const auto before = paths();
  const auto& second = before.at(1);
  SUBCASE("damage") {
    std::fstream{second, std::ios::in | std::ios::out}.seekp(100).put('!');
  }
  SUBCASE("an error of the disk") { files->bad_path = second; }
  auto i = checked_iterator{*rows, {}};
  i.seek("a");
  REQUIRE(i.is_valid());
  i.next();
  CHECK(!i.is_valid());
  CHECK(i.status().ToString().find(second) != std::string::npos);
  i.seek("a");
  CHECK(!i.is_valid());
  CHECK(rows->CompactFiles({}, before, 6).ToString().find(second) != std::string::npos);
  CHECK(paths() == before);
}

TEST_CASE_FIXTURE(
  three_tables, "read_watch: a compaction that drops an error keeps its inputs") {
  const auto before = paths();
  filter.is_on = true;
  SUBCASE("on our thread") { CHECK(rows->CompactFiles({}, before, 6).IsCorruption()); }
  SUBCASE("on a thread of RocksDB") {
    CHECK(rows->CompactRange({}, nullptr, nullptr).IsCorruption());
  }
  CHECK(paths() == before);
}

TEST_CASE_FIXTURE(
  three_tables, "visit_all_rows: a census finds a scan that ends without a reason") {
  auto keys = std::string{};
  const auto note = [&](std::string_view key, std::string_view) {
    keys += key;
    return error{};
  };
  auto faulty = short_first_scan{rows};
  CHECK(visit_all_rows(faulty, nullptr, note) == ec::corrupt);
  CHECK(std::exchange(keys, {}) == "a");
  CHECK(!visit_all_rows(faulty, nullptr, note));
  CHECK(keys == "abc");
}

TEST_CASE(
  "rocksdb_store: a snapshot of the first file lets no compaction drop its rows") {
  auto t = store_contract<rocksdb_world>{};
  t.write(here, {put("a", "1")});
  SUBCASE("of this version") { REQUIRE(t.rows().flush()); }
  SUBCASE("of release 0.4") {
    t.world.end();
    const auto header = row_header(row{});
    ingest_rows(
      *open_plain({}, t.world.directory() + "/db-1"),
      {{row_key(here, "a"), std::string{header.data(), header.size()} + "1"},
       {own_key(own_row::applied), encode_applied({t.log.end(), 0})}});
    t.world.start();
  }
  const auto early = t.rows().snapshot();
  t.write(here, {put("b", "2")});
  REQUIRE(t.rows().flush());
  REQUIRE(t.rows().compact({}));
  CHECK(scanned(t.rows(), here) == "a=1 b=2 ");
  CHECK(scanned(*early, here) == "a=1 ");
}

/// A closed store with a level of several small files, below one with a deleted range.
class small_tables {
public:
  small_tables() {
    const auto rows = engine_.open_store(whole_.path(), {}).value();
    auto log = applied_log{};
    auto random = random_source{1};
    log.add(write_of(slot{8}, {put("dropped", "1"), put("dropped too", "2")}));
    for (auto i = 0; i < 600; ++i)
      log.add(write_of(here, {put(std::to_string(i), std::to_string(random()))}));
    log.apply_rest(*rows);
    REQUIRE(rows->flush());
    REQUIRE(rows->compact({}));
    log.add(write_of(here, {put("0", "later")}));
    log.add(slot_move_record{1, move_step::drop, {slot{8}, slot{8}}});
    log.apply_rest(*rows);
    REQUIRE(rows->flush());
    tables = rows->files();
    digest_ = rows->digest_of_now()();
  }

  /// Opens, reads and compacts a damaged copy. Checks the rows unless that fails.
  error use_with_flip(const std::string& name, std::streamoff offset) {
    const auto copy = temporary_directory{};
    std::filesystem::copy(
      whole_.path(), copy.path(), std::filesystem::copy_options::recursive);
    auto file = std::fstream{copy.path() + "/db-1/" + name, std::ios::in | std::ios::out};
    const auto flipped
      = static_cast<char>(file.seekg(offset).get() ^ (1 << (offset % 8)));
    REQUIRE(file.seekp(offset).put(flipped).flush().good());
    const auto rows = engine_.open_store(copy.path(), {});
    if (!rows)
      return rows.error();
    return unless_unreadable([&] {
      if (offset % 2 == 0) // Otherwise the compaction is the first reader.
        CHECK((*rows)->digest_of_now()() == digest_);
      if (const auto compacted = (*rows)->compact({}); !compacted)
        return compacted.error();
      CHECK((*rows)->digest_of_now()() == digest_);
      return error{};
    });
  }

  std::vector<store_file> tables;

private:
  static store_config small_files() {
    auto result = small_stores();
    result.merge_bytes_max = 16 << 10;
    return result;
  }

  temporary_directory whole_;
  // Without real syncs.
  std::unique_ptr<rocksdb::Env> env_
    = rocksdb::NewCompositeEnv(std::make_shared<faulty_file_system>());
  rocksdb_engine engine_{small_files(), env_.get()};
  std::uint64_t digest_ = 0;
};

TEST_CASE("rocksdb_store: after a flipped bit, it is whole or names the file") {
  constexpr auto footer_bytes = 53;
  auto t = small_tables{};
  REQUIRE(t.tables.size() >= 3);
  for (const auto& table : t.tables) {
    const auto name = std::filesystem::path{table.path}.filename().string();
    const auto size = static_cast<std::streamoff>(table.bytes);
    const auto step_at = [&](std::streamoff offset) {
      if (table != t.tables[1]) // One file is enough for all parts of the format.
        return 499;
      if (offset > size - footer_bytes)
        return 1;
      return offset > size - 1'200 ? 37 : 499;
    };
    for (auto offset = size - 1; offset >= 0; offset -= step_at(offset))
      if (const auto why = t.use_with_flip(name, offset)) {
        const auto text = render(why);
        CHECK_MESSAGE(
          (why == ec::corrupt && text.find(name) != text.npos), name, ", ", size - offset,
          " bytes before its end: ", text);
      }
  }
}

} // namespace
} // namespace troupe::test
