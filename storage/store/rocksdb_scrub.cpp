// Checks the files of a database for damage while it is in use. Part of `rocksdb_store`.
#include "storage/store/rocksdb_error.hpp"
#include "storage/store/rocksdb_store.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <system_error>
#include <utility>

#include <rocksdb/metadata.h>
#include <rocksdb/sst_file_reader.h>
#include <rocksdb/table.h>

namespace troupe::storage {

namespace {

/// Options without a cache: a check must not push out what clients read.
rocksdb::Options options_for(rocksdb::Env* env, bool directly) {
  auto table = rocksdb::BlockBasedTableOptions{};
  table.no_block_cache = true;
  auto result = rocksdb::Options{};
  result.env = env;
  result.use_direct_reads = directly;
  result.table_factory.reset(rocksdb::NewBlockBasedTableFactory(table));
  return result;
}

rocksdb::Status check(const std::string& path, const rocksdb::Options& options) {
  auto reader = rocksdb::SstFileReader{options};
  if (auto status = reader.Open(path); !status.ok())
    return status;
  return reader.VerifyChecksum(rocksdb::ReadOptions{});
}

/// Whether the process lacked descriptors or memory, which says nothing about the file.
/// RocksDB keeps only the text of `errno`.
bool lacks_resources(const rocksdb::Status& x) {
  const auto text = x.ToString();
  return std::ranges::any_of(std::array{EMFILE, ENFILE, ENOMEM}, [&](int number) {
    return text.ends_with(std::generic_category().message(number));
  });
}

} // namespace

std::vector<store_file> rocksdb_store::files() const {
  auto found = std::vector<rocksdb::LiveFileMetaData>{};
  rows_->GetLiveFilesMetaData(&found);
  auto result = std::vector<store_file>{};
  for (const auto& x : found)
    result.push_back({x.db_path + x.name, x.size});
  return result;
}

error rocksdb_store::check_file(const store_file& x) const {
  // Past the cache of the operating system, which may have what the disk has lost. Not all
  // file systems can do that.
  auto status = check(x.path, options_for(rows_->GetEnv(), true));
  if (!status.ok() && !status.IsCorruption())
    status = check(x.path, options_for(rows_->GetEnv(), false));
  if (status.ok() || std::ranges::count(files(), x) == 0)
    return {}; // RocksDB has merged and removed the file.
  // A sector that cannot be read is damage as well.
  return fail(
    lacks_resources(status) ? ec::system : ec::corrupt,
    x.path + ": " + status.ToString());
}

} // namespace troupe::storage
