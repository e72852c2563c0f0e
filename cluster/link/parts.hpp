/// The parts (modules) that connect a node with its cluster. They share objects through a locator.
#pragma once

#include "actors/parts/part.hpp"

namespace troupe::cluster {

/// Connections to other nodes. Needs `local_identity`, `actors::transport*` and
/// `const actors::message_codecs*` in the locator; publishes `links_actor`.
[[nodiscard]] parts::part links_part();

/// Agrees with the other founders on a new cluster. Needs `founding_config`,
/// `stored_identity` and `disk*` in the locator; publishes `founding_actor`.
[[nodiscard]] parts::part founding_part();

/// The list of members. Needs `member`, this node itself, `seed_list` and `disk*` in the
/// locator; publishes `membership_actor`.
[[nodiscard]] parts::part membership_part();

/// Addresses to dial first.
struct seed_list {
  std::vector<std::string> addresses;
};

} // namespace troupe::cluster
