/// Damages a node's write-ahead log, for the disk faults of `troupe sim` and `troupe chaos`. The
/// log consists of segment files, which hold frames (batches of records).
#pragma once

#include "actors/base/disk.hpp"
#include "actors/base/random.hpp"
#include "actors/sim/disk.hpp"

#include <optional>
#include <string>

namespace troupe::lab {

/// How a log loses its end.
enum class log_cut {
  shorter, ///< The file ends there.
  zeros, ///< The file keeps its length, so it looks as if the frames had never been written.
};

/// Removes a random frame of the last segment that has frames, and all behind it, durably.
/// Returns file and offset as text; none if there is no frame, or the file cannot be changed.
[[nodiscard]] std::optional<std::string> cut_log_end(
  disk& files, const std::string& log_directory, log_cut how, random_source& random);

/// Flips a bit in a random frame that is known to be synced; in later frames, the change would look
/// like an unfinished write. Returns file and offset as text; none if there is no such frame.
[[nodiscard]] std::optional<std::string> flip_log_bit(
  sim::memory_disk& files, const std::string& log_directory, random_source& random);

} // namespace troupe::lab
