/// Decides whether two processes may communicate, from the hello and the welcome of the
/// handshake.
///
/// They need the same cluster name, the same cluster id if both have one, and a common
/// protocol version. Sources: docs/internals/decisions/0001 and 0004.
#pragma once

#include "actors/access/peer_proof.hpp"
#include "actors/base/error.hpp"
#include "cluster/link/frame.hpp"

#include <cstdint>
#include <optional>
#include <string>

namespace troupe::cluster {

/// What a process tells about itself in every handshake.
struct local_identity {
  std::string cluster_name;
  cluster_id cluster; ///< Nil until the process has joined a cluster. Never changes then.
  peer_identity self;
  std::string link_address; ///< Empty for clients.
  /// Random for each start of a node, or 0. Two copies of a data directory count the same
  /// incarnations, and only this tells them apart.
  std::uint64_t process = 0;
};

/// A connection that passed these checks. The link with `peer` then decides whether to
/// use it.
struct link_offer {
  actors::lane lane = actors::lane::control;
  association_id association;
  bool ours = false; ///< True if this process dialled.
  peer_identity peer;
  std::string address;       ///< Where the peer can be dialled. Empty if it cannot.
  cluster_id cluster;        ///< The peer's cluster, or nil.
  std::uint64_t credit = 0;  ///< Bytes that may be sent before the peer grants more.
  std::uint32_t version = 0; ///< The version of the link protocol to use.
  actors::peer_proof who{};  ///< Set by the greeter.
  std::uint64_t process = 0; ///< See `local_identity`.
};

/// Checks the hello of a peer that dialled this process. Fails with the refusal to send.
[[nodiscard]] expected<link_offer> judge(const local_identity& self, const hello& theirs);

/// Checks the welcome that answers the hello `ours`.
[[nodiscard]] expected<link_offer>
judge(const local_identity& self, const hello& ours, const welcome& theirs);

/// Returns the highest version that both ends support, or none.
[[nodiscard]] std::optional<std::uint32_t>
common_version(std::uint32_t their_min, std::uint32_t their_max);

} // namespace troupe::cluster
