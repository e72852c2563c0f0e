#include "storage/store/rocksdb_ingestion.hpp"

#include <rocksdb/file_system.h>

namespace troupe::storage {

namespace {

// Of this thread, because others delete obsolete files meanwhile.
thread_local bool is_ingesting = false;

class ingestion_file_system final : public rocksdb::FileSystemWrapper {
public:
  using FileSystemWrapper::FileSystemWrapper;

  [[nodiscard]] const char* Name() const override { return "troupe-ingestion"; }

  rocksdb::IOStatus DeleteFile(
    const std::string& path, const rocksdb::IOOptions& options,
    rocksdb::IODebugContext* dbg) override {
    if (is_ingesting && path.ends_with(".sst"))
      return rocksdb::IOStatus::OK();
    return target()->DeleteFile(path, options, dbg);
  }
};

} // namespace

std::shared_ptr<rocksdb::Env> make_ingestion_env(rocksdb::Env& base) {
  return rocksdb::NewCompositeEnv(
    std::make_shared<ingestion_file_system>(base.GetFileSystem()));
}

rocksdb::Status ingest_file(rocksdb::DB& into, const std::string& path) {
  auto how = rocksdb::IngestExternalFileOptions{};
  how.move_files = true;
  how.write_global_seqno = false; // A file never changes.
  is_ingesting = true;
  auto result = into.IngestExternalFile({path}, how);
  is_ingesting = false;
  return result;
}

} // namespace troupe::storage
