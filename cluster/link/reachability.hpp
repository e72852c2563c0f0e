/// Keeps nodes that only their own machine can dial out of a cluster of several machines.
///
/// Such a node could join, because it dials the others itself. But two of them could not reach
/// each other, and would notice that only when one becomes a master.
#pragma once

#include "actors/base/error.hpp"
#include "cluster/link/handshake.hpp"

#include <string_view>

namespace troupe::cluster {

/// Fails if one of two nodes is still joining, one advertises a loopback address, and `remote`,
/// the other end of their connection, is another kind of IP address. Members are never refused,
/// because they may have replicas.
///
/// The code is ec::invalid_config if the dialler has that address, and else ec::unreachable.
[[nodiscard]] error judge_addresses(
  const local_identity& self, const link_offer& theirs, std::string_view remote);

} // namespace troupe::cluster
