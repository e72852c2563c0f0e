/// Finds how many CPU cores this process may use, given its affinity mask and cgroup quota.
#pragma once

#include <cstddef>
#include <filesystem>
#include <optional>

namespace troupe::actors {

/// Returns the lowest CPU quota of the process's cgroup and its ancestors, in cores and rounded up,
/// or none if there is no limit. Reads /proc and /sys below `root`.
[[nodiscard]] std::optional<std::size_t>
core_limit(const std::filesystem::path& root = "/");

/// Returns the number of cores in the affinity mask, capped by `core_limit`. At least 1.
[[nodiscard]] std::size_t usable_core_count();

} // namespace troupe::actors
