/// Remembers the first failure of a *store*, the RocksDB database of a replica. After that failure,
/// every operation fails with the same error.
///
/// RocksDB repeats some failed writes and continues if they succeed. After a failed sync
/// that is wrong, because the kernel may have dropped the data. So nothing is repeated
/// here. Damage is also noted on disk, so that the next start does not trust the store.
///
/// Thread-safe.
#pragma once

#include "actors/base/error.hpp"

#include <mutex>
#include <string>

#include <rocksdb/listener.h>
#include <rocksdb/status.h>

namespace troupe::storage {

/// Returns none if `status` is ok. Damaged and missing files are `ec::corrupt`; errors of
/// the operating system are `ec::system`. The message begins with `doing`.
[[nodiscard]] error to_error(const rocksdb::Status& status, const std::string& doing);

class rocksdb_failure final : public rocksdb::EventListener {
public:
  /// `directory` is that of the replica. Damage is noted there.
  explicit rocksdb_failure(std::string directory) : directory_{std::move(directory)} {}

  /// Records the result of the operation that `doing` describes. Returns the first failure so far.
  error note(const rocksdb::Status& status, const std::string& doing);

  /// Likewise records an error that troupe has found itself, such as a malformed row.
  error note(error failure);

  [[nodiscard]] error first() const;

  // Called by RocksDB's background threads.
  void OnBackgroundError(
    rocksdb::BackgroundErrorReason reason, rocksdb::Status* status) override;
  void OnErrorRecoveryBegin(
    rocksdb::BackgroundErrorReason reason, rocksdb::Status status,
    bool* recovers) override;

private:
  std::string directory_;
  mutable std::mutex mutex_;
  error first_;
};

} // namespace troupe::storage
