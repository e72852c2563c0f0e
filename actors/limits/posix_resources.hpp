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

/// Returns the memory that the node should use: `wanted_bytes` (the setting limits.memory), or if
/// that is 0, the smaller of half of the machine's memory and the cgroup's limit.
[[nodiscard]] std::uint64_t memory_budget_bytes(std::uint64_t wanted_bytes);

/// Raises the soft RLIMIT_NOFILE to the hard one, if allowed. Returns the resulting limit.
[[nodiscard]] std::size_t raise_descriptor_limit();

/// Counts this process's open file descriptors. Returns none without /proc. Cost: O(descriptors).
[[nodiscard]] std::optional<std::size_t> count_open_descriptors();

} // namespace troupe::actors
