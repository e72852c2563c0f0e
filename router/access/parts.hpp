/// The part of a node that this folder describes.
#pragma once

#include "actors/parts/part.hpp"

namespace troupe::router {

/// Revoked keys, rights, and issuers of tokens. Checks nobody if the nodes use no keys.
/// Requires a `key_file_path` in the locator.
[[nodiscard]] parts::part keys_part();

} // namespace troupe::router
