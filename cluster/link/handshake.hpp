/// Decides whether two processes may open a *link* (a cluster connection), from the dialler's
/// `hello` and the acceptor's `welcome`. They need the same cluster name, the same cluster id if
/// both have one, and a common protocol version. Sources: docs/internals/decisions/0001 and 0004.
#pragma once

#include "actors/access/peer_proof.hpp"
#include "cluster/link/frame.hpp"
#include "cluster/model/peer.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::cluster {

/// What a process tells about itself in every handshake.
struct local_identity {
  std::string cluster_name;
  cluster_id cluster; ///< Nil until the process has joined a cluster. Never changes then.
  peer_identity self;
  std::string link_address; ///< Empty for clients.
  /// Random for each start of a node, or 0. Two copies of a data directory have the same
  /// *incarnation* (count of starts), and only this number tells them apart.
  std::uint64_t process = 0;
};

/// A connection that passed these checks. The link with `peer` then decides whether to use it.
struct link_offer {
  actors::lane lane = actors::lane::control; ///< Which of the link's two connections.
  association_id association;                ///< Identifies that pair of connections.
  bool ours = false;                         ///< True if this process dialled.
  peer_identity peer;
  std::string address;       ///< Where the peer can be dialled. Empty if it cannot.
  cluster_id cluster;        ///< The peer's cluster, or nil.
  std::uint64_t credit = 0;  ///< Bytes that may be sent before the peer grants more.
  std::uint32_t version = 0; ///< The version of the link protocol to use.
  actors::peer_proof who{};  ///< The owner of the peer's key. `judge` leaves it empty.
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

// -- Keeps nodes that only their own machine can dial out of a cluster of several machines.
//
// Such a node could join, because it dials the others itself. But two of them could not reach
// each other, and would notice that only when one becomes a master.

/// Fails if one of two nodes is still joining, one advertises a loopback address, and `remote`,
/// the other end of their connection, is another kind of IP address. Members are never refused,
/// because they may have replicas.
///
/// The code is ec::invalid_config if the dialler has that address, and else ec::unreachable.
[[nodiscard]] error judge_addresses(
  const local_identity& self, const link_offer& theirs, std::string_view remote);

// -- How a node refuses a process that runs with a copy of another process's data directory, and
// how that process recognises the refusal.
//
// A refusal consists of a code and a sentence, and `ec::stale_incarnation` has other uses. So
// the sentences are part of the protocol (docs/internals/formats/link.md).

/// The evidence that a process runs on a copied data directory.
enum class copy_sign : std::uint8_t {
  ended,       ///< A later incarnation is known.
  used_twice,  ///< Another process has had this incarnation.
  still_lives, ///< An earlier incarnation still answers, at another address.
};

/// Tells a process from one that runs with a copy of its data directory.
struct process_mark {
  troupe::incarnation incarnation;
  std::uint64_t process = 0;
};

/// Returns the error that refuses `who` as a copy. `detail` is appended to its message.
[[nodiscard]] error
refuse_copy(const peer_identity& who, copy_sign sign, const std::string& detail);

/// Returns why `self` was taken for a copy; none if the error has another reason.
[[nodiscard]] std::optional<copy_sign>
copy_sign_in(const error& why, const peer_identity& self);

// -- Tells the two releases apart that have link version 1.
//
// This program works with nodes and shells built from commit 0c2b9207, but not from 7d9aa6a. Both
// send identical hellos and welcomes, and differ only in the text with which they refuse a version.
// So a dialler provokes that refusal by not offering version 1 (docs/internals/formats/link.md).

/// The lowest link version that neither of these two releases supports.
inline constexpr std::uint32_t distinct_link_version = 2;

/// Whether a node of 7d9aa6a has refused the versions of a hello.
[[nodiscard]] bool is_of_7d9aa6a(const refuse& x);

/// Returns the error that refuses a node of 7d9aa6a. Both ends show it.
[[nodiscard]] error node_of_7d9aa6a();

/// Returns the error for a client's message of a `type` that has no codec: `unknown`, unless the
/// type shows that the client is of 7d9aa6a. A shell does not listen and cannot be probed, so only
/// its first request shows its release.
[[nodiscard]] error explain_unknown_type(std::string_view type, error unknown);

} // namespace troupe::cluster
