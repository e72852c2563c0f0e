/// A file system for RocksDB with faults on request, as `actors/sim/disk.hpp` is for the
/// log.
///
/// Files are real, but syncs are only noted. `fail_after(n)` lets n more changes succeed
/// and all later ones fail, as when a process or a disk dies in the middle of an
/// operation. `lose_unsynced` then cuts each file to its synced length, as a power loss
/// may. Created, renamed and removed files are not restored.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include <rocksdb/file_system.h>

namespace troupe::test {

class faulty_file_system final : public rocksdb::FileSystemWrapper {
public:
  faulty_file_system();

  /// Lets `changes` more changes succeed (appends, syncs, names). All others fail with
  /// `how` until `mend`.
  void fail_after(std::uint64_t changes, rocksdb::IOStatus how);
  void mend();

  /// Of the syncs of files with `name` in their path, fails the one after `skipped` others.
  void fail_one_sync(std::string name, unsigned skipped);

  /// Whether a change has failed since the last `fail_after`.
  [[nodiscard]] bool has_failed() const;

  /// Cuts files to their synced lengths.
  /// @pre no file is open.
  void lose_unsynced();

  const char* Name() const override { return "faulty"; }

  rocksdb::IOStatus NewWritableFile(
    const std::string& path, const rocksdb::FileOptions& options,
    std::unique_ptr<rocksdb::FSWritableFile>* result,
    rocksdb::IODebugContext* debug) override;
  rocksdb::IOStatus NewDirectory(
    const std::string& path, const rocksdb::IOOptions& options,
    std::unique_ptr<rocksdb::FSDirectory>* result,
    rocksdb::IODebugContext* debug) override;
  rocksdb::IOStatus RenameFile(
    const std::string& from, const std::string& to, const rocksdb::IOOptions& options,
    rocksdb::IODebugContext* debug) override;
  rocksdb::IOStatus LinkFile(
    const std::string& from, const std::string& to, const rocksdb::IOOptions& options,
    rocksdb::IODebugContext* debug) override;
  rocksdb::IOStatus DeleteFile(
    const std::string& path, const rocksdb::IOOptions& options,
    rocksdb::IODebugContext* debug) override;

  // Called by its files before each change, and after each that has succeeded.
  [[nodiscard]] rocksdb::IOStatus begin_change();
  [[nodiscard]] rocksdb::IOStatus begin_sync(const std::string& path);
  void appended(const std::string& path, std::uint64_t bytes);
  void synced(const std::string& path);

private:
  struct length {
    std::uint64_t written = 0;
    std::uint64_t synced = 0;
  };

  mutable std::mutex mutex_; // RocksDB's threads write as well.
  std::optional<std::uint64_t> changes_left_;
  rocksdb::IOStatus how_;
  std::optional<std::string> unsyncable_;
  unsigned syncs_left_ = 0;
  bool has_failed_ = false;
  std::map<std::string, length> files_;
};

} // namespace troupe::test
