/// Stores the command history of the admin shell in a file, one command per line, oldest first.
/// Several shells can use the same file, because each only appends.
#pragma once

#include "actors/base/error.hpp"

#include <cstddef>
#include <string>
#include <vector>

namespace troupe::apps::shell {

class history_file {
public:
  /// Keeps about `lines_max` lines in the file `path`. With an empty path, stores nothing.
  explicit history_file(std::string path, std::size_t lines_max = 1'000)
      : path_{std::move(path)}, lines_max_{lines_max} {}

  /// Returns the last lines; none when the file does not exist. When the file has twice
  /// the maximum number of lines, shortens it. Fails with ec::system.
  [[nodiscard]] expected<std::vector<std::string>> load() const;

  /// Appends a line, which must not contain a newline. Only the owner may read the file,
  /// because lines can contain data. Fails with ec::system.
  [[nodiscard]] error append(const std::string& line) const;

private:
  [[nodiscard]] error shorten(const std::vector<std::string>& lines) const;

  std::string path_;
  std::size_t lines_max_;
};

/// $TROUPE_HISTORY if it is set, even if it is empty; otherwise ~/.troupe_history.
[[nodiscard]] std::string history_path();

} // namespace troupe::apps::shell
