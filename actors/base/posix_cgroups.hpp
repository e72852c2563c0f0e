/// Finds the control groups that limit this process, of version 1 and 2.
#pragma once

#include <filesystem>
#include <string_view>
#include <vector>

namespace troupe {

/// The folders of the process's group and of all visible groups above it, in the hierarchy of
/// `controller` ("cpu", "memory") and in that of version 2. Some may not exist. Reads /proc and
/// names folders below `root`.
[[nodiscard]] std::vector<std::filesystem::path>
cgroup_folders(std::string_view controller, const std::filesystem::path& root);

} // namespace troupe
