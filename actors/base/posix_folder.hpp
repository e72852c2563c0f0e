/// Makes changes to a folder durable.
#pragma once

#include <string>

namespace troupe {

/// Calls fsync on the directory `path`, so that the creation, renaming and removal of its files
/// survive a crash. Returns 0 or an errno.
[[nodiscard]] int sync_folder(const std::string& path);

} // namespace troupe
