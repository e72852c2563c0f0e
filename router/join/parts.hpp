/// The part of a node that this folder describes.
#pragma once

#include "actors/parts/part.hpp"

namespace troupe::router {

/// Tokens for new machines, and the seeds in `join.seeds_dir`. Adds these seeds to the
/// `founding_config` and the `seed_list` in the locator.
[[nodiscard]] parts::part join_part();

} // namespace troupe::router
