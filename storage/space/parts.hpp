/// The part of a node that this folder has.
#pragma once

#include "actors/parts/part.hpp"

namespace troupe::storage {

/// Watches the disk, and frees space when it is short. Publishes `disk_room*`. Refills the
/// `ballast*` in the locator, if there is one.
[[nodiscard]] parts::part space_part();

} // namespace troupe::storage
