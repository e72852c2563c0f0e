/// How much memory and how many file descriptors the system gives this process.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

namespace troupe::actors {

/// Returns the lowest limit of the process's cgroup and its parents, of version 1 or 2; none if
/// they have no limit. `root` is put before the paths in /proc and /sys.
[[nodiscard]] std::optional<std::uint64_t>
cgroup_memory_bytes(const std::string& root = {});

/// Returns the machine's memory, or the limit of the cgroup if that is less.
[[nodiscard]] std::uint64_t usable_memory_bytes();

/// Returns the node's budget of memory. `wanted_bytes` is the setting. 0 is half of the machine's
/// memory, or the limit of the cgroup if that is less.
[[nodiscard]] std::uint64_t memory_budget_bytes(std::uint64_t wanted_bytes);

/// Raises the soft limit to the hard one, if the system allows it. Returns the limit then.
[[nodiscard]] std::size_t raise_descriptor_limit();

/// Returns none without /proc. Cost: O(descriptors).
[[nodiscard]] std::optional<std::size_t> count_open_descriptors();

} // namespace troupe::actors
