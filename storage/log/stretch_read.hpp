/// Reads and checks the Raft records of one replica (`of`) in *stretches*: ranges of some 64 KiB in
/// the files (*segments*) of the node's write-ahead log. The functions open the files themselves,
/// so they may run in any thread. They fail with `ec::corrupt` if a record is not where it should
/// be, which also happens if the log has deleted or reused the segment meanwhile.
#pragma once

#include "actors/base/disk.hpp"
#include "storage/log/index.hpp"
#include "storage/model/record.hpp"

#include <cstddef>
#include <span>
#include <string>
#include <vector>

namespace troupe::storage {

/// Returns the records of a stretch, from `first` on.
[[nodiscard]] expected<std::vector<record_ptr>> read_stretch(
  disk& files, const std::string& directory, const log_key& of, const stretch& from,
  lsn first);

/// Returns records from `first` on: at least one, then more until they have `bytes_max` bytes.
/// @pre the stretches follow each other, and the first one contains `first`.
[[nodiscard]] expected<std::vector<record_ptr>> read_stretches(
  disk& files, const std::string& directory, const log_key& of,
  std::span<const stretch> from, lsn first, std::size_t bytes_max);

/// Returns whether all records of `of` in a stretch of the segment `path` are there and have
/// the right checksums. If not, the segment may also have been reused meanwhile: only the log
/// itself can tell.
[[nodiscard]] bool
is_whole(disk& files, const std::string& path, const log_key& of, const stretch& from);

} // namespace troupe::storage
