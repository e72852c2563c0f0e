/// Checks old records of a log for damage, in any thread and beside the log.
#pragma once

#include "actors/base/disk.hpp"
#include "storage/log/index.hpp"

#include <string>

namespace troupe::storage {

/// Returns whether all records of `of` in a stretch of the segment `path` are there and have
/// the right checksums. If not, the segment may also have been reused meanwhile: only the log
/// itself can tell.
[[nodiscard]] bool
is_whole(disk& files, const std::string& path, const log_key& of, const stretch& from);

} // namespace troupe::storage
