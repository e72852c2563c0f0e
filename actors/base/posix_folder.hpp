/// Makes changes to a folder durable.
#pragma once

#include <string>

namespace troupe {

/// Returns when a crash can no longer undo that files were created, renamed or removed in
/// the folder. Returns 0 or an errno.
[[nodiscard]] int sync_folder(const std::string& path);

} // namespace troupe
