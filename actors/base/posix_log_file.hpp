/// Appends to a log file that tools such as logrotate may rename, and checks paths in advance.
#pragma once

#include "actors/base/error.hpp"
#include "actors/base/noncopyable.hpp"

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

namespace troupe {

/// Keeps the file open, so that a process that has run out of descriptors can still log. Blocks,
/// and is not thread-safe.
class log_file : public noncopyable {
public:
  /// Creates the file and its folders if necessary. Fails with ec::system.
  [[nodiscard]] static expected<std::unique_ptr<log_file>> open(const std::string& path);

  log_file(std::string path, int descriptor)
      : path_{std::move(path)}, descriptor_{descriptor} {}
  ~log_file();

  /// Reopens the path if the file was renamed or removed. If that fails, the old file stays in use.
  void follow_name();

  /// Writes all of `text`, and adds no newline. Fails with ec::system.
  [[nodiscard]] error append(std::string_view text);

private:
  std::string path_;
  int descriptor_;
};

/// Whether `check_log_path` accepts parent folders that are missing but could be created.
enum class missing_folders : std::uint8_t { accept, refuse };

/// Returns an error if this process could not append to or create the file `path`. Changes nothing.
[[nodiscard]] error check_log_path(const std::string& path, missing_folders folders);

/// Checks that this process could create files in the folder `path`, or create the folder if it is
/// missing. Returns 0 if so, otherwise an errno. Changes nothing.
[[nodiscard]] int obstacle_in_folder(const std::string& path);

} // namespace troupe
