/// The directory where a node keeps its persistent data. One process can use it at a time.
///
/// The directory contains two files besides the data. `troupe-data`
/// marks it as a node's directory and states its format. `LOCK` is locked with flock(2)
/// while a node runs, and contains the process id as text. The kernel releases the lock
/// when the process ends, for whatever reason. So only the lock tells whether a node is
/// running; the process id may belong to another process by now. LOCK is never removed:
/// otherwise two processes could hold locks on two different files of that name.
#pragma once

#include "actors/os/file_lock.hpp"

#include <string>
#include <utility>

namespace troupe::apps {

class data_directory {
public:
  /// Locks the directory `path` until the result is destroyed, and creates it if
  /// necessary. Fails with
  ///
  /// - ec::in_use: another process uses the directory; the message contains its process
  ///   id;
  /// - ec::already_exists: the directory contains other files, which were not changed;
  /// - ec::version_mismatch: the directory has an unknown format;
  /// - ec::system: the operating system refused access, usually for lack of permissions.
  [[nodiscard]] static expected<data_directory> open(const std::string& path);

  /// Says why `open` would fail, apart from the lock. Changes nothing. All errors but disk failures
  /// are marked as configuration mistakes (`as_mistake`), which selects the process's exit code.
  [[nodiscard]] static error check(const std::string& path);

  [[nodiscard]] const std::string& path() const { return path_; }

private:
  data_directory(std::string path, actors::file_lock lock)
      : path_{std::move(path)}, lock_{std::move(lock)} {}

  std::string path_;
  actors::file_lock lock_;
};

/// The file that a node locks while it runs on the data directory `path`.
[[nodiscard]] std::string lock_file_of(const std::string& path);

/// Whether a node runs on the data directory `path`. False when the directory is missing.
[[nodiscard]] bool data_directory_locked(const std::string& path);

} // namespace troupe::apps
