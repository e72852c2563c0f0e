/// The part of a node that this folder describes.
#pragma once

#include "actors/parts/part.hpp"

namespace troupe::apps {

/// Revoked keys, rights, and issuers of tokens. Checks nobody if the nodes use no keys.
/// Requires a `key_file_path` on the board.
[[nodiscard]] parts::part keys_part();

} // namespace troupe::apps
