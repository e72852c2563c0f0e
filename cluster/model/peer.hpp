/// The identity of the process at the other end of a link (a connection to or from a node).
#pragma once

#include "actors/base/ids.hpp"

#include <compare>
#include <cstdint>
#include <string_view>

namespace troupe::cluster {

/// The role of a process. Clients, such as a shell or a load generator, use links but are
/// never members of the cluster.
enum class link_role : std::uint8_t { node = 1, client = 2 };

[[nodiscard]] std::string_view to_string(link_role x);

/// Identifies one run of a process (docs/internals/decisions/0006).
struct peer_identity {
  node_id id;
  node_name name;
  troupe::incarnation incarnation; ///< Counts the node's starts on its data directory.
  link_role role = link_role::node;

  friend auto operator<=>(const peer_identity&, const peer_identity&) = default;
};

} // namespace troupe::cluster
