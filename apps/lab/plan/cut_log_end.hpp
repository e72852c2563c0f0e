/// Takes the end of a node's log away.
#pragma once

#include "actors/base/disk.hpp"
#include "actors/base/random.hpp"

#include <optional>
#include <string>

namespace troupe::lab {

enum class log_cut {
  shorter, ///< The file ends there.
  zeros, ///< The file keeps its length, so it looks as if the frames had never been written.
};

/// Removes a random frame of the last segment that has frames, and all behind it, durably.
/// Returns the place for the trace; none if there is no frame, or the file cannot be changed.
[[nodiscard]] std::optional<std::string> cut_log_end(
  disk& files, const std::string& log_directory, log_cut how, random_source& random);

} // namespace troupe::lab
