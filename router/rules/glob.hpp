/// Compares patterns in which `*` stands for any text.
#pragma once

#include "actors/base/glob.hpp"

#include <string_view>

namespace troupe::router {

/// Whether some text matches both patterns.
/// Cost: O(a.size() * b.size()).
[[nodiscard]] bool globs_overlap(std::string_view a, std::string_view b);

} // namespace troupe::router
