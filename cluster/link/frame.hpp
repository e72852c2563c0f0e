/// The frames of a *link*, which carries actor messages between two processes. A link has two
/// *lanes*, control and bulk, each with its own connection and *credit* (bytes that may be sent).
/// docs/internals/formats/link.md describes the protocol.
#pragma once

#include "actors/base/error.hpp"
#include "actors/base/ids.hpp"
#include "actors/remote/codec.hpp"
#include "cluster/model/peer.hpp"

#include <cstdint>
#include <string>
#include <variant>

namespace troupe::cluster {

/// Identifies an association: a pair of connections between two processes, one per lane.
/// The dialler chooses it at random. Never reused.
using association_id = strong<struct association_id_tag, std::uint64_t>;

/// The id of an actor in its process.
using actor_number = strong<struct actor_number_tag, std::uint64_t>;

/// The receiver of a message: an actor that sent messages on this link before, or a name
/// in the node's `actors::directory`.
using link_target = std::variant<actor_number, std::string>;

/// The first frame of a connection, sent by the dialler.
struct hello {
  std::string cluster_name; ///< Empty for a client that accepts any cluster.
  cluster_id cluster;       ///< Nil if the dialler belongs to no cluster yet.
  peer_identity from;
  std::string link_address; ///< Where the dialler can be dialled. Empty if it cannot.
  std::uint32_t version_min = 0;
  std::uint32_t version_max = 0;
  association_id association;
  actors::lane lane = actors::lane::control;
  std::uint64_t window_bytes = 0; ///< The acceptor's initial credit on this lane.
  std::uint64_t process = 0;      ///< Random for each start of the sender.
  friend bool operator==(const hello&, const hello&) = default;
};

/// The acceptor's answer to an acceptable hello. Fields of the same name mean the same.
struct welcome {
  cluster_id cluster;
  peer_identity from;
  std::string link_address;
  std::uint32_t version = 0; ///< The negotiated protocol version.
  std::uint64_t window_bytes = 0;
  std::uint64_t process = 0;
  friend bool operator==(const welcome&, const welcome&) = default;
};

/// Sent by the dialler after the welcome. The acceptor answers with a confirm when it has
/// received one on both lanes.
struct confirm {
  friend bool operator==(const confirm&, const confirm&) = default;
};

/// Rejects the connection. No further frame follows.
struct refuse {
  ec code = ec::internal;
  std::string why;
  friend bool operator==(const refuse&, const refuse&) = default;
};

/// Sent if the lane has sent nothing else for `heartbeat_interval`.
struct heartbeat {
  /// The sender will leave. Its peers should send new calls to other nodes.
  bool leaving = false;
  friend bool operator==(const heartbeat&, const heartbeat&) = default;
};

/// Grants further credit on the lane of this frame, after messages were processed.
struct credit {
  std::uint64_t bytes = 0;
  friend bool operator==(const credit&, const credit&) = default;
};

/// The kinds of messages between actors.
enum class payload_kind : std::uint8_t {
  note = 1, ///< A one-way message, which expects no answer.
  /// A note that is delivered as (`peer_identity` of the sender, content).
  note_with_origin = 2,
  request = 3, ///< Expects an answer with the same `call`.
  answer = 4,
};

/// A message between actors.
struct payload {
  payload_kind kind = payload_kind::note;
  link_target to;
  actor_number from;      ///< 0 if the message cannot be answered.
  std::uint64_t call = 0; ///< Matches answers to requests. The requester chooses it.
  std::string type;       ///< The type name, which selects the codec for `content`.
  std::string content;
  friend bool operator==(const payload&, const payload&) = default;
};

/// Monitors the peer's actor `target`: the peer sends `ended` when that actor terminates.
struct watch {
  link_target target;
  friend bool operator==(const watch&, const watch&) = default;
};

/// A watched actor has ended or does not exist.
struct ended {
  link_target target;
  ec code = ec::internal;
  std::string why;
  friend bool operator==(const ended&, const ended&) = default;
};

/// The sender closes the link: permanently if `leaving` is set, otherwise because it is
/// idle, or to open it again with another key.
struct goodbye {
  bool leaving = false;
  /// Only with `leaving`: the sender has answered all calls that it had started.
  bool settled = false;
  /// Reconnects with a new TLS key. The peer agrees even if it still needs the link.
  bool renewing = false;
  friend bool operator==(const goodbye&, const goodbye&) = default;
};

/// Answers the goodbye of an idle link if the sender still needs the link.
struct stay {
  friend bool operator==(const stay&, const stay&) = default;
};

using link_frame = std::variant<
  hello, welcome, confirm, refuse, heartbeat, credit, payload, watch, ended, goodbye,
  stay>;

/// The range of protocol versions that this build supports.
inline constexpr std::uint32_t link_version_min = 1;
inline constexpr std::uint32_t link_version_max = 3;

/// From this version on, a payload has a fixed header (link_wire.hpp).
inline constexpr std::uint32_t fixed_payload_version = 3;

/// Returns the credit that a message uses: its size and a fixed overhead. This is never
/// less than the size of the encoded frame.
[[nodiscard]] std::uint64_t credit_cost(const payload& x);

} // namespace troupe::cluster
