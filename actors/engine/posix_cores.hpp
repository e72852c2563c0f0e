/// How many cores this process can keep busy.
#pragma once

#include <cstddef>
#include <filesystem>
#include <optional>

namespace troupe::actors {

/// The CPU limit of the process's control group and of those above it, in cores and rounded up.
/// None if there is no limit. Reads /proc and /sys below `root`.
[[nodiscard]] std::optional<std::size_t>
core_limit(const std::filesystem::path& root = "/");

/// The cores on which the process may run, but no more than `core_limit`.
[[nodiscard]] std::size_t usable_core_count();

} // namespace troupe::actors
