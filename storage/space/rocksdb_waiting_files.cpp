#include "storage/space/rocksdb_waiting_files.hpp"

#include <string>
#include <utility>

#include <rocksdb/env.h>
#include <rocksdb/file_system.h>

namespace troupe::storage {

namespace {

using rocksdb::IODebugContext;
using rocksdb::IOOptions;
using rocksdb::IOStatus;

template <class Change>
IOStatus until_it_fits(const room_maker& when_full, std::uint64_t bytes, Change change) {
  auto result = change();
  while (result.IsNoSpace() && when_full(bytes))
    result = change();
  return result;
}

class waiting_file final : public rocksdb::FSWritableFileOwnerWrapper {
public:
  waiting_file(std::unique_ptr<rocksdb::FSWritableFile> file, room_maker when_full)
      : FSWritableFileOwnerWrapper{std::move(file)}, when_full_{std::move(when_full)} {}

  IOStatus Append(
    const rocksdb::Slice& data, const IOOptions& options, IODebugContext* dbg) override {
    const auto allocate = [&] {
      return target()->Allocate(GetFileSize(options, dbg), data.size(), options, dbg);
    };
    // Any other error is for the append to find.
    if (auto status = until_it_fits(when_full_, data.size(), allocate);
        status.IsNoSpace())
      return status;
    return target()->Append(data, options, dbg);
  }

  IOStatus Append(
    const rocksdb::Slice& data, const IOOptions& options,
    const rocksdb::DataVerificationInfo& /*checksum*/, IODebugContext* dbg) override {
    return Append(data, options, dbg);
  }

  // RocksDB would allocate megabytes ahead, also for files that stay small.
  void
  PrepareWrite(std::size_t, std::size_t, const IOOptions&, IODebugContext*) override {}

private:
  room_maker when_full_;
};

/// Drops what it cannot write.
class lossy_file final : public rocksdb::FSWritableFileOwnerWrapper {
public:
  using FSWritableFileOwnerWrapper::FSWritableFileOwnerWrapper;

  IOStatus Append(
    const rocksdb::Slice& data, const IOOptions& options, IODebugContext* dbg) override {
    target()->Append(data, options, dbg).PermitUncheckedError();
    return IOStatus::OK();
  }

  IOStatus Append(
    const rocksdb::Slice& data, const IOOptions& options,
    const rocksdb::DataVerificationInfo& /*checksum*/, IODebugContext* dbg) override {
    return Append(data, options, dbg);
  }
};

/// For the file LOG. RocksDB 7.8 aborts when it logs a line after one that it could not write,
/// and a line is not worth waiting for.
class lossy_file_system final : public rocksdb::FileSystemWrapper {
public:
  lossy_file_system() : FileSystemWrapper{rocksdb::FileSystem::Default()} {}

  [[nodiscard]] const char* Name() const override { return "troupe-lossy"; }

  IOStatus NewWritableFile(
    const std::string& name, const rocksdb::FileOptions& options,
    std::unique_ptr<rocksdb::FSWritableFile>* result, IODebugContext* dbg) override {
    auto status = target()->NewWritableFile(name, options, result, dbg);
    if (status.ok())
      *result = std::make_unique<lossy_file>(std::move(*result));
    return status;
  }

  IOStatus NewLogger(
    const std::string& name, const IOOptions& options,
    std::shared_ptr<rocksdb::Logger>* result, IODebugContext* dbg) override {
    // NOLINTNEXTLINE(bugprone-parent-virtual-call): the wrapper would open a plain file.
    return FileSystem::NewLogger(name, options, result, dbg);
  }
};

class waiting_file_system final : public rocksdb::FileSystemWrapper {
public:
  explicit waiting_file_system(room_maker when_full)
      : FileSystemWrapper{rocksdb::FileSystem::Default()}, when_full_{
                                                             std::move(when_full)} {}

  [[nodiscard]] const char* Name() const override { return "troupe-waiting"; }

  IOStatus NewWritableFile(
    const std::string& name, const rocksdb::FileOptions& options,
    std::unique_ptr<rocksdb::FSWritableFile>* result, IODebugContext* dbg) override {
    auto status = until_it_fits(when_full_, 0, [&] {
      return target()->NewWritableFile(name, options, result, dbg);
    });
    if (status.ok())
      *result = std::make_unique<waiting_file>(std::move(*result), when_full_);
    return status;
  }

  IOStatus NewLogger(
    const std::string& name, const IOOptions& options,
    std::shared_ptr<rocksdb::Logger>* result, IODebugContext* dbg) override {
    return until_it_fits(
      when_full_, 0, [&] { return logs_.NewLogger(name, options, result, dbg); });
  }

  IOStatus CreateDir(
    const std::string& name, const IOOptions& options, IODebugContext* dbg) override {
    return until_it_fits(
      when_full_, 0, [&] { return target()->CreateDir(name, options, dbg); });
  }

  IOStatus CreateDirIfMissing(
    const std::string& name, const IOOptions& options, IODebugContext* dbg) override {
    return until_it_fits(
      when_full_, 0, [&] { return target()->CreateDirIfMissing(name, options, dbg); });
  }

  IOStatus LinkFile(
    const std::string& from, const std::string& to, const IOOptions& options,
    IODebugContext* dbg) override {
    return until_it_fits(
      when_full_, 0, [&] { return target()->LinkFile(from, to, options, dbg); });
  }

  IOStatus RenameFile(
    const std::string& from, const std::string& to, const IOOptions& options,
    IODebugContext* dbg) override {
    return until_it_fits(
      when_full_, 0, [&] { return target()->RenameFile(from, to, options, dbg); });
  }

private:
  room_maker when_full_;
  lossy_file_system logs_;
};

} // namespace

std::shared_ptr<rocksdb::Env> make_waiting_env(room_maker when_full) {
  return rocksdb::NewCompositeEnv(
    std::make_shared<waiting_file_system>(std::move(when_full)));
}

} // namespace troupe::storage
