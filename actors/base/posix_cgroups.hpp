/// Finds the Linux cgroups (v1 and v2) of this process, for reading its CPU and memory limits.
#pragma once

#include <filesystem>
#include <string_view>
#include <vector>

namespace troupe {

/// Returns the directories of the process's cgroup and its visible ancestors, in the v1 hierarchy
/// of `controller` ("cpu", "memory") and in the v2 hierarchy. Some may not exist. `root`, normally
/// "/", is put before /proc and before the returned paths.
[[nodiscard]] std::vector<std::filesystem::path>
cgroup_folders(std::string_view controller, const std::filesystem::path& root);

} // namespace troupe
