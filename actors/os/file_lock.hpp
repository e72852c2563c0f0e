/// A lock file that at most one process holds, based on flock(2).
///
/// The kernel releases the lock when the process ends, for whatever reason. Programs that
/// the process starts do not inherit the lock. The file contains the holder's process id
/// and is never removed.
#pragma once

#include "actors/base/error.hpp"
#include "actors/base/time.hpp"

#include <optional>
#include <string>
#include <utility>

#include <sys/types.h>

namespace troupe::actors {

class file_lock {
public:
  file_lock(const file_lock&) = delete;
  file_lock& operator=(const file_lock&) = delete;
  file_lock(file_lock&& other) noexcept
      : descriptor_{std::exchange(other.descriptor_, -1)} {}
  file_lock& operator=(file_lock&& other) noexcept {
    std::swap(descriptor_, other.descriptor_);
    return *this;
  }
  ~file_lock();

  /// Locks the file `path`, and creates it if necessary. Waits for the lock for at most
  /// `timeout`. Fails with ec::in_use, naming the holder, or with ec::system.
  [[nodiscard]] static expected<file_lock>
  take(const std::string& path, duration timeout);

private:
  explicit file_lock(int descriptor) : descriptor_{descriptor} {}

  int descriptor_;
};

/// Whether a process holds the lock of `path`. False when the file does not exist or cannot be
/// opened. The check itself locks the file for a moment, so `take` should be called with a timeout.
[[nodiscard]] bool is_locked(const std::string& path);

/// Waits until nobody has a lock on `path`, not even a shared one. Returns false if the file is
/// still locked after `timeout`. A file that cannot be opened counts as unlocked.
[[nodiscard]] bool wait_until_unlocked(const std::string& path, duration timeout);

/// The process id that the last holder wrote into `path`. It does not prove who holds the
/// lock now: a new holder replaces the id only after it has taken the lock.
[[nodiscard]] std::optional<pid_t> last_holder(const std::string& path);

} // namespace troupe::actors
