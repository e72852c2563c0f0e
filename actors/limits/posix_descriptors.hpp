/// The file descriptors of this process.
#pragma once

#include <cstddef>
#include <optional>

namespace troupe::actors {

/// Raises the soft limit to the hard one, if the system allows it. Returns the limit then.
[[nodiscard]] std::size_t raise_descriptor_limit();

/// Returns none without /proc. Cost: O(descriptors).
[[nodiscard]] std::optional<std::size_t> count_open_descriptors();

} // namespace troupe::actors
