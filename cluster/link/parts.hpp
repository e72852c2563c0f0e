/// The modules (*parts*) that connect a node with its cluster. Each function describes one for the
/// node to start. Parts exchange objects through the *locator*, a registry keyed by C++ type.
#pragma once

#include "actors/parts/part.hpp"

namespace troupe::cluster {

/// Connections to other nodes. Needs `local_identity`, `actors::transport*` and
/// `const actors::message_codecs*` in the locator; publishes `links_actor`.
[[nodiscard]] parts::part links_part();

/// Bootstraps a new cluster with the other initial nodes (founders). Needs `founding_config`,
/// `stored_identity` and `disk*` in the locator; publishes `founding_actor`.
[[nodiscard]] parts::part founding_part();

/// Tracks the cluster's members by gossip. Needs this node's own `member`, `seed_list` and `disk*`
/// in the locator; publishes `membership_actor`.
[[nodiscard]] parts::part membership_part();

/// The addresses that a starting node dials to find its cluster.
struct seed_list {
  std::vector<std::string> addresses;
};

} // namespace troupe::cluster
