/// The file SYNCED, by which crash recovery detects that the write-ahead log has lost synced data.
/// It holds the number of a log entry (*frame*) that was on disk. The log's files alone cannot show
/// that their last frames were replaced by zeros, because a crash leaves zeros too. The mark is
/// written after the sync of its frame, so any value found at startup is true, and the mark needs
/// no sync of its own. An old or missing mark only detects fewer losses.
#pragma once

#include "actors/base/disk.hpp"

#include <cstdint>
#include <memory>
#include <string>

namespace troupe::storage {

class synced_mark {
public:
  /// `directory` is that of the log.
  synced_mark(disk& files, const std::string& directory)
      : files_{&files}, path_{directory + "/SYNCED"} {}

  /// Reads the file; call this first. If the file is missing or damaged, the number is 0.
  [[nodiscard]] error load();

  [[nodiscard]] std::uint64_t number() const { return number_; }

  /// Raises the number, with one small write and no sync. Ignores a `to` that is not higher.
  [[nodiscard]] error raise(std::uint64_t to);

  /// Raises the number if `to` is higher, and in any case rewrites the file durably.
  [[nodiscard]] error raise_durably(std::uint64_t to);

private:
  disk* files_;
  std::string path_;
  std::unique_ptr<disk_file> file_; // Null before the first `raise`.
  std::uint64_t number_ = 0;
};

} // namespace troupe::storage
