#include "storage/store/rocksdb_failure.hpp"

#include "actors/os/posix_disk.hpp"
#include "storage/store/directory.hpp"
#include "storage/store/rocksdb_merges.hpp"

#include <utility>

namespace troupe::storage {

namespace {

ec code_for(const rocksdb::Status& x) {
  // Files that a database names exist unless somebody has removed them. InvalidArgument
  // is the status for a directory without a database.
  if (x.IsCorruption() || x.IsNotFound() || x.IsPathNotFound() || x.IsInvalidArgument())
    return ec::corrupt;
  if (x.IsIOError() || x.IsNoSpace())
    return ec::system;
  return ec::internal;
}

} // namespace

error to_error(const rocksdb::Status& status, const std::string& doing) {
  if (status.ok())
    return {};
  return fail(code_for(status), doing + ": " + status.ToString());
}

error rocksdb_failure::note(const rocksdb::Status& status, const std::string& doing) {
  if (status.ok())
    return first();
  return note(to_error(status, directory_ + ": " + doing));
}

error rocksdb_failure::note(error failure) {
  auto lock = std::scoped_lock{mutex_};
  if (first_)
    return first_;
  first_ = std::move(failure);
  if (code_of(first_) == ec::corrupt) {
    auto files = actors::posix_disk{directory_};
    // If this fails, the next start trusts the store until it finds the damage again.
    static_cast<void>(mark_damaged(files, {}, sentence_of(first_)));
  }
  return first_;
}

error rocksdb_failure::first() const {
  auto lock = std::scoped_lock{mutex_};
  return first_;
}

void rocksdb_failure::OnBackgroundError(
  rocksdb::BackgroundErrorReason reason, rocksdb::Status* status) {
  // RocksDB deletes the output, and repeats a merge of its own after a second.
  if (reason == rocksdb::BackgroundErrorReason::kCompaction && is_merge_given_up(*status))
    *status = rocksdb::Status::OK();
  static_cast<void>(note(*status, "writing in the background"));
}

void rocksdb_failure::OnErrorRecoveryBegin(
  rocksdb::BackgroundErrorReason, rocksdb::Status, bool* recovers) {
  *recovers = false;
}

} // namespace troupe::storage
