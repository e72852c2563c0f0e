/// The messages of the membership protocol (SWIM), sent on the control connection between nodes.
/// All may be lost, delayed or reordered without harm. Each `member` in them is a *claim*: the
/// sender's view of one node's state. The `gossip` fields piggyback recent claims.
#pragma once

#include "actors/base/strong.hpp"
#include "cluster/model/member.hpp"

#include <cstdint>
#include <string_view>
#include <variant>
#include <vector>

namespace troupe::cluster {

/// Identifies a probe of the node that sent it, and matches answers to probes.
using probe_seq = strong<struct probe_seq_tag, std::uint64_t>;

/// Requests an ack. A node ignores a ping with another `target`, which happens when it
/// has taken over the address of another node.
struct ping {
  probe_seq seq;
  node_id target;
  std::vector<member> gossip;

  friend bool operator==(const ping&, const ping&) = default;
};

/// Asks the receiver (a *helper*) to ping `target`, and to ack with this `seq` if `target` answers.
struct ping_req {
  probe_seq seq;
  node_id target;
  std::vector<member> gossip;

  friend bool operator==(const ping_req&, const ping_req&) = default;
};

/// The answer to a ping, or to a ping_req if the target answered the helper.
struct ack {
  probe_seq seq;
  std::vector<member> gossip;

  friend bool operator==(const ack&, const ack&) = default;
};

/// A helper's answer to a ping_req if the target has not answered yet. It shows the asker
/// that its own network works. Source: Lifeguard section IV-A.
struct nack {
  probe_seq seq;

  friend bool operator==(const nack&, const nack&) = default;
};

/// Claims for a few members, sent between probes.
struct gossip {
  std::vector<member> claims;

  friend bool operator==(const gossip&, const gossip&) = default;
};

/// All claims that the sender has, including those about dead members. A request is
/// answered with a reply, so that both nodes have the same table afterwards.
struct push_pull {
  enum class kind : std::uint8_t { request = 1, reply = 2 };

  kind what = kind::request;
  std::vector<member> claims;

  friend bool operator==(const push_pull&, const push_pull&) = default;
};

[[nodiscard]] constexpr std::string_view to_string(push_pull::kind x) {
  return x == push_pull::kind::request ? "request" : "reply";
}

using membership_message = std::variant<ping, ping_req, ack, nack, gossip, push_pull>;

} // namespace troupe::cluster
