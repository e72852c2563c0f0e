#include "storage/store/rocksdb_page_cache.hpp"

#include "storage/store/posix_table_file.hpp"

#include <string>
#include <utility>

#include <rocksdb/file_system.h>

namespace troupe::storage {

namespace {

// Of this thread's `page_cache_only`; null if it may wait. An option of the read would not do,
// because RocksDB reads filters without them.
thread_local bool* page_cache_miss = nullptr;

rocksdb::IOStatus note_page_cache_miss() {
  *page_cache_miss = true;
  return rocksdb::IOStatus::Busy();
}

class cached_file final : public rocksdb::FSRandomAccessFile {
public:
  cached_file(std::unique_ptr<posix_table_file> file, std::string path)
      : file_{std::move(file)}, path_{std::move(path)} {}

  rocksdb::IOStatus Read(
    std::uint64_t offset, std::size_t bytes, const rocksdb::IOOptions&,
    rocksdb::Slice* result, char* scratch, rocksdb::IODebugContext*) const override {
    auto failure = std::error_code{};
    if (page_cache_miss == nullptr)
      *result = {scratch, file_->read(offset, {scratch, bytes}, failure)};
    else if (file_->read_cached(offset, {scratch, bytes}))
      *result = {scratch, bytes};
    else
      return note_page_cache_miss();
    return failure ? rocksdb::IOStatus::IOError(path_, failure.message())
                   : rocksdb::IOStatus::OK();
  }

  void Hint(AccessPattern x) override { file_->expect_random_reads(x == kRandom); }

private:
  std::unique_ptr<posix_table_file> file_;
  std::string path_;
};

/// A file of which nobody can tell what is cached.
class uncached_file final : public rocksdb::FSRandomAccessFileOwnerWrapper {
public:
  using FSRandomAccessFileOwnerWrapper::FSRandomAccessFileOwnerWrapper;

  rocksdb::IOStatus Read(
    std::uint64_t offset, std::size_t bytes, const rocksdb::IOOptions& options,
    rocksdb::Slice* result, char* scratch, rocksdb::IODebugContext* dbg) const override {
    if (page_cache_miss != nullptr)
      return note_page_cache_miss();
    return target()->Read(offset, bytes, options, result, scratch, dbg);
  }
};

class page_cache_file_system final : public rocksdb::FileSystemWrapper {
public:
  using FileSystemWrapper::FileSystemWrapper;

  [[nodiscard]] const char* Name() const override { return "troupe-page-cache"; }

  rocksdb::IOStatus NewRandomAccessFile(
    const std::string& path, const rocksdb::FileOptions& options,
    std::unique_ptr<rocksdb::FSRandomAccessFile>* result,
    rocksdb::IODebugContext* dbg) override {
    if (page_cache_miss != nullptr)
      return note_page_cache_miss();
    if (auto file = options.use_direct_reads ? nullptr : posix_table_file::open(path)) {
      *result = std::make_unique<cached_file>(std::move(file), path);
      return rocksdb::IOStatus::OK();
    }
    auto status = target()->NewRandomAccessFile(path, options, result, dbg);
    if (status.ok())
      *result = std::make_unique<uncached_file>(std::move(*result));
    return status;
  }
};

} // namespace

std::shared_ptr<rocksdb::Env> make_page_cache_env(rocksdb::Env& base) {
  return rocksdb::NewCompositeEnv(
    std::make_shared<page_cache_file_system>(base.GetFileSystem()));
}

page_cache_only::page_cache_only() { page_cache_miss = &has_missed_; }

page_cache_only::~page_cache_only() { page_cache_miss = nullptr; }

} // namespace troupe::storage
