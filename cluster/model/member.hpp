/// The record (*claim*) that nodes gossip about a cluster member, and which of two claims wins.
///
/// Nodes exchange claims: a `member` contains everything that the sender knows about it,
/// including its name and addresses. `supersedes` is a total order on the claims about
/// one member. Every node keeps the greatest claim, so all nodes reach the same view,
/// regardless of the order in which claims arrive.
///
/// Source: SWIM (Das, Gupta, Motivala 2002) section 4.2. SWIM's incarnation number is the
/// pair (incarnation, refutation) here.
#pragma once

#include "actors/base/ids.hpp"
#include "actors/base/strong.hpp"

#include <chrono>
#include <compare>
#include <cstddef>
#include <cstdint>
#include <ostream>
#include <string>
#include <string_view>

namespace troupe::cluster {

/// Identifies one run of a node's process. `incarnation` counts the starts of the node.
struct node_identity {
  node_id id;
  node_name name;
  troupe::incarnation incarnation;

  friend auto operator<=>(const node_identity&, const node_identity&) = default;
};

/// The addresses at which others can reach a node, as `host:port`. Empty if the node does
/// not listen there.
struct node_endpoints {
  std::string link; ///< For other nodes and the operator's shell.
  std::string resp; ///< For Redis clients.
  std::string http;

  friend auto operator<=>(const node_endpoints&, const node_endpoints&) = default;
};

/// The protocol versions that a node supports, from `first` to `last`.
struct protocol_range {
  std::uint32_t first = 1;
  std::uint32_t last = 1;

  friend auto operator<=>(const protocol_range&, const protocol_range&) = default;
};

/// A counter that a member increments to refute a suspicion, or to change its own data.
/// Only the member itself increments it. It starts at 0 in each incarnation.
using refutation = strong<struct refutation_tag, std::uint64_t>;

/// Of two claims with the same (incarnation, refutation), the one with the greater state
/// is valid. The values are sent between nodes.
enum class member_state : std::uint8_t {
  alive = 1,
  /// Did not answer a probe. Becomes `dead` unless it refutes the suspicion in time.
  suspect = 2,
  dead = 3,
  /// Announced that it leaves. Final for its incarnation.
  left = 4,
};

[[nodiscard]] std::string_view to_string(member_state x);
std::ostream& operator<<(std::ostream& out, member_state x);

/// The maximum size of `member::meta`.
inline constexpr std::size_t meta_bytes_max = 512;

struct member {
  node_identity node;
  node_endpoints endpoints;
  protocol_range protocols;
  /// The node's zone, roles and features: an encoded `member_meta` of at most `meta_bytes_max`.
  std::string meta;
  cluster::refutation refutation;
  member_state state = member_state::alive;
  /// The node that suspects it or declared it dead, otherwise nil. Not part of the order.
  node_id accuser;
  /// Time since the member died or left according to the sender, else 0. Not part of the order.
  std::chrono::seconds gone_for{0};

  friend bool operator==(const member&, const member&) = default;
};

/// Returns true for members that are assumed to be running: alive or suspect.
[[nodiscard]] constexpr bool present(member_state x) {
  return x == member_state::alive || x == member_state::suspect;
}

/// Returns true if `claim` replaces `known`.
///
/// Claims are compared by incarnation, then `left` (which is final for an incarnation), then
/// refutation, then state. If all are equal but the names, addresses or meta differ, two processes
/// use the same identity; then the contents decide, so that all nodes choose the same claim.
/// @pre both claims have the same `node.id`.
[[nodiscard]] bool supersedes(const member& claim, const member& known);

/// Returns true if both claims have the same incarnation and refutation.
[[nodiscard]] bool same_refutation(const member& a, const member& b);

/// Returns the approximate size of `x` in a message.
[[nodiscard]] std::size_t wire_bytes(const member& x);

} // namespace troupe::cluster
