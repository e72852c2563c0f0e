/// The part of a node that this folder has.
#pragma once

#include "actors/parts/part.hpp"

namespace troupe::cluster {

/// Connections to other nodes. Needs `local_identity`, `actors::transport*` and
/// `const actors::message_codecs*` in the locator; publishes `links_actor`.
[[nodiscard]] parts::part links_part();

} // namespace troupe::cluster
