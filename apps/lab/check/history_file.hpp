/// Stores a history (one client's operations in the fault test `troupe chaos`) as JSON lines,
/// written during the run. An operation has one line when it is invoked and one when it returns. So
/// the file of a killed run shows which operations had not returned:
///
///     {"client":3,"request":17,"call":"write","key":"r1","argument":"c3-17",
///      "node":"n2","invoked":1250000000}
///     {"client":3,"request":17,"returned":1252000000,"outcome":"done","value":"..."}
///
/// each on one line, with "readonly":true when the client may read from slaves. Times are
/// in nanoseconds since the run's start.
#pragma once

#include "actors/base/error.hpp"
#include "apps/lab/check/history.hpp"

#include <string>
#include <utility>

namespace troupe::lab {

/// Used by one thread.
class history_file {
public:
  history_file(const history_file&) = delete;
  history_file& operator=(const history_file&) = delete;
  history_file(history_file&& other) noexcept
      : path_{std::move(other.path_)}, descriptor_{std::exchange(other.descriptor_, -1)} {
  }
  history_file& operator=(history_file&&) = delete;
  ~history_file();

  /// Creates the file `path`, which must not exist. Fails with ec::system.
  [[nodiscard]] static expected<history_file> create(const std::string& path);

  /// Writes the first line of `x`. Call it before the request is sent. The line
  /// survives the end of this process. Fails with ec::system.
  [[nodiscard]] error invoked(const recorded_operation& x) const;

  /// Writes the second line of `x`.
  [[nodiscard]] error returned(const recorded_operation& x) const;

private:
  history_file(std::string path, int descriptor)
      : path_{std::move(path)}, descriptor_{descriptor} {}

  [[nodiscard]] error write(const std::string& line) const;

  std::string path_;
  int descriptor_;
};

/// Reads the operations of a file, in the order of their invocation. Operations without a
/// second line are unknown. Ignores an incomplete last line. Fails with ec::not_found,
/// ec::system, or ec::corrupt, which names the line.
[[nodiscard]] expected<history> read_history_file(const std::string& path);

/// Reads all files in `directory` whose names end in ".jsonl". Sorts the operations by
/// the time of their invocation.
[[nodiscard]] expected<history> read_histories(const std::string& directory);

} // namespace troupe::lab
