/// Measures the file descriptors and memory of a node's process, to find leaks in a fault test.
#pragma once

#include "actors/base/config.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include <sys/types.h>

namespace troupe::lab {

struct node_usage {
  std::uint64_t descriptor_count = 0;
  byte_size memory{}; ///< Resident.

  bool operator==(const node_usage&) const = default;
};

/// Reads the usage of a process from /proc. None when there is no such process.
[[nodiscard]] std::optional<node_usage> usage_of(pid_t number);

/// The usage of one node. A node that is started again stays in the same row.
struct usage_row {
  std::string node;
  node_usage first; ///< At the start of the run.
  node_usage most;  ///< The maximum of each value.
  node_usage last;  ///< After the faults, without clients.
};

/// How much more a node may have at the end than at the start.
struct growth_bounds {
  std::uint64_t descriptor_count = 64;
  byte_size memory = mib(256);
};

/// Returns a sentence about the value of `x` that grew by more than `bounds`; empty if none did.
[[nodiscard]] std::string growth_of(const usage_row& x, const growth_bounds& bounds);

} // namespace troupe::lab
