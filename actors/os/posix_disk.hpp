/// The production implementation of `disk`, the file system interface for durable data, on POSIX.
#pragma once

#include "actors/base/disk.hpp"

#include <cstdint>
#include <functional>
#include <string>
#include <utility>

namespace troupe::actors {

/// Handles a full disk (ENOSPC) after an operation that needed `bytes` has failed. May block while
/// space is freed. Returns true to retry the operation.
using room_maker = std::function<bool(std::uint64_t bytes)>;

/// All paths are relative to `root`, which must exist. Calls block. Different files may
/// be used from different threads at the same time.
class posix_disk final : public disk {
public:
  explicit posix_disk(std::string root) : root_{std::move(root)} {}

  [[nodiscard]] expected<std::unique_ptr<disk_file>>
  open(const std::string& path) override;
  [[nodiscard]] expected<std::unique_ptr<disk_file>>
  create(const std::string& path) override;
  [[nodiscard]] error rename(const std::string& from, const std::string& to) override;
  [[nodiscard]] error remove(const std::string& path) override;
  [[nodiscard]] error make_directory(const std::string& path) override;
  [[nodiscard]] expected<std::vector<std::string>> list(const std::string& path) override;
  [[nodiscard]] error sync_directory(const std::string& path) override;
  [[nodiscard]] expected<disk_space> space() override;

  /// Sets the handler for a full disk; without one, changes fail. Call it before opening a file.
  void when_full(room_maker x) { when_full_ = std::move(x); }

  /// Returns the full path, for libraries that open files themselves.
  [[nodiscard]] std::string path_of(const std::string& path) const {
    return path.empty() ? root_ : root_ + "/" + path;
  }

private:
  std::string root_;
  room_maker when_full_;
};

} // namespace troupe::actors
