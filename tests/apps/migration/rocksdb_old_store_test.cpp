#include "apps/migration/rocksdb_old_store.hpp"
#include "storage/model/storage.pb.h"
#include "storage/model/store_rows.hpp"
#include "tests/support/temporary_directory.hpp"

#include <filesystem>
#include <fstream>
#include <memory>
#include <string>

#include <doctest/doctest.h>
#include <rocksdb/db.h>
#include <rocksdb/options.h>

namespace troupe::migration {

namespace {

/// A store of 7d9aa6a that has applied record 3/9, with a key that expires and one that stays.
struct old_store {
  old_store() {
    std::filesystem::create_directory(to);
    auto options = rocksdb::Options{};
    options.create_if_missing = true;
    rocksdb::DB* opened = nullptr;
    REQUIRE(rocksdb::DB::Open(options, from, &opened).ok());
    const auto rows = std::unique_ptr<rocksdb::DB>{opened};
    const auto put = [&](const std::string& key, const storage::row& x) {
      const auto header = storage::row_header(x);
      const auto value = std::string{header.data(), header.size()} + x.bytes;
      REQUIRE(rows->Put({}, storage::row_key(slot{5}, key), value).ok());
    };
    put("session", session);
    put("stays", {1, 8, 0, "for ever"});
    auto applied = storage::v1::Applied{};
    applied.set_format(1);
    applied.mutable_at()->set_epoch(3);
    applied.mutable_at()->set_lsn(9);
    REQUIRE(rows->Put({}, own_key(storage::own_row::applied), applied.SerializeAsString())
              .ok());
    REQUIRE(rows->Flush({}).ok());
  }

  expected<storage::position> migrate() {
    auto rules = conversion{shard_id{1}};
    return migrate_rocksdb_store(engine, from, to, rules, [] { return error{}; });
  }

  test::temporary_directory folder;
  std::string from = (std::filesystem::path{folder.path()} / "old").string();
  std::string to = (std::filesystem::path{folder.path()} / "new").string();
  storage::rocksdb_engine engine{storage::store_config{}};
  storage::row session{1, 7, 5'000, "cart"};
};

TEST_CASE_FIXTURE(
  old_store, "old store: its rows and its position stay, and keys expire") {
  const auto at = storage::position{epoch{3}, lsn{9}};
  CHECK(migrate() == at);
  const auto rows = engine.open_store(to);
  REQUIRE(rows);
  CHECK((*rows)->load()->at == at);
  CHECK(((*rows)->get(slot{5}, "session") == session));
  CHECK((*rows)->next_expiry_ms() == 5'000);
  const auto expired = (*rows)->find_expired(6'000, 10);
  REQUIRE(expired);
  REQUIRE(expired->rows.size() == 1);
  CHECK(expired->rows[0].key == "session");
}

TEST_CASE_FIXTURE(
  old_store, "old store: a damaged one does not become the current store") {
  for (const auto& file : std::filesystem::directory_iterator{from})
    if (file.path().extension() == ".sst")
      std::fstream{file.path(), std::ios::in | std::ios::out | std::ios::binary}
        << "damage";
  const auto at = migrate();
  REQUIRE_FALSE(at);
  CHECK(at.error() == ec::corrupt);
  CHECK_FALSE(std::filesystem::exists(to + "/CURRENT_DB"));
}

} // namespace

} // namespace troupe::migration
