/// Declares the part (pluggable component of a node) that lets operators list application data.
#pragma once

#include "actors/parts/part.hpp"

namespace troupe::router {

/// Provides the shell commands that show stored entities (persistent actors) and key-value tables.
[[nodiscard]] parts::part listing_part();

} // namespace troupe::router
