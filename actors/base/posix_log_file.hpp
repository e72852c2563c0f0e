/// A file of log lines that other programs may rotate.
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

  /// Opens the path again if it no longer names the open file. If that fails, the old file stays
  /// in use.
  void follow_name();

  /// Fails with ec::system.
  [[nodiscard]] error append(std::string_view text);

private:
  std::string path_;
  int descriptor_;
};

enum class missing_folders : std::uint8_t { accept, refuse };

/// Says why this process could not append to the file `path`, or create it. Changes nothing.
[[nodiscard]] error check_log_path(const std::string& path, missing_folders folders);

/// Says why this process could not create files in the folder `path`. If the folder is missing,
/// says why it could not be created. Returns a value of errno, or 0. Changes nothing.
[[nodiscard]] int obstacle_in_folder(const std::string& path);

} // namespace troupe
