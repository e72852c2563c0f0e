/// The part of a node that this folder has.
#pragma once

#include "actors/parts/part.hpp"

namespace troupe::clocks {

/// Compares wall clocks. Needs the `guarded_clock*` that all parts read in the locator. Must
/// start before the shards.
[[nodiscard]] parts::part clocks_part();

} // namespace troupe::clocks
