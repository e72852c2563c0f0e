/// Damages the log of a simulated node.
#pragma once

#include "actors/base/random.hpp"
#include "actors/sim/disk.hpp"

#include <optional>
#include <string>

namespace troupe::lab {

/// Flips a bit in a random frame that is known to have been on disk. Behind these frames, a
/// changed bit would look like an unfinished write. Returns the place for the trace; none
/// if there is no such frame.
[[nodiscard]] std::optional<std::string> flip_log_bit(
  sim::memory_disk& files, const std::string& log_directory, random_source& random);

} // namespace troupe::lab
