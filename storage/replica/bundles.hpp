/// Batches the Raft messages from this node's replicas to one other node into *bundles*: heartbeats
/// (*Beats*), log replication (*streams* of `ship` messages), and the acknowledgements of both.
///
/// Otherwise a node with many shards would send each peer one message per shard and beat. All
/// leaders on a node beat at the same times (`send_beats`), so Beats and answers can be bundled.
/// Two nodes have two connections (*lanes*): *bulk* for data, and *control* for urgent messages.
///
/// Nodes of an earlier version do not understand bundles. So a peer gets bundles only
/// after it has sent one itself. To start this, each node sends its peers an empty
/// bundle, and repeats it until the peer answers. Until then, messages are sent one by
/// one. A node has one `beat_bundles` for Beats and one for streams.
///
/// Does no I/O and is not thread-safe. Cost: O(log peers) for each message.
#pragma once

#include "actors/base/ids.hpp"
#include "actors/base/time.hpp"
#include "storage/replica/protocol.hpp"

#include <chrono>
#include <cstddef>
#include <map>
#include <vector>

namespace troupe::storage {

/// Beats and acknowledgements from the replicas of one node to those of another, in any
/// order. An empty bundle only shows that the sender understands bundles.
struct beat_bundle {
  std::vector<message> messages;

  friend bool operator==(const beat_bundle&, const beat_bundle&) = default;
};

/// Whether `x` is a `beat` or a `beat_ack`.
[[nodiscard]] bool is_beat(const message& x);

/// Whether `x` may wait to be bundled. A Beat that a read waits for may not.
[[nodiscard]] bool may_be_bundled(const message& x);

/// Collects outgoing messages by peer: `add` each, then send what `take` returns.
class beat_bundles {
public:
  /// How long to wait for a peer's answer to an empty bundle before it is repeated.
  static constexpr auto greet_again_after = std::chrono::seconds{5};

  /// What to do with a message.
  struct advice {
    bool bundled = false; ///< The message was queued. Otherwise send it directly.
    bool greets = false;  ///< Send the peer an empty bundle.
  };

  /// Queues `x`, and moves from it, if the peer understands bundles.
  [[nodiscard]] advice add(const node_id& to, message& x, time_point now);

  /// Notes that a bundle came from `peer`, and returns whether to answer with an empty one.
  /// `speaking` is the peer's incarnation: the count of its process starts.
  [[nodiscard]] bool heard(const node_id& peer, incarnation speaking);

  /// Notes a connection to the peer. A new incarnation may run another version, so is probed anew.
  void is_up(const node_id& peer, incarnation speaking);

  /// Whether nothing was added since the last `take`.
  [[nodiscard]] bool empty() const { return waiting_.empty(); }

  /// Returns what was added, by receiver.
  [[nodiscard]] std::map<node_id, beat_bundle> take();

private:
  struct peer_state {
    troupe::incarnation incarnation{0};
    bool understands = false;
    time_point greet_at; // No empty bundle before this time.
  };

  std::map<node_id, peer_state> peers_;
  std::map<node_id, beat_bundle> waiting_;
};

// Bundles of log records and their acknowledgements. All that one iteration of the event loop has
// for a node travels in one message. Peers negotiate that as they do for Beats.

/// Has at least one `ship`, and takes the bulk lane. The messages are in their order.
struct ship_bundle {
  std::vector<message> messages;
};

/// Has only `ship_ack`s, and takes the control lane, so that no commit waits behind the data
/// of others. An empty one shows that the sender understands both kinds of bundles.
struct ack_bundle {
  std::vector<message> messages;
};

/// Bytes of records in a bundle, unless a single `ship` has more.
inline constexpr std::size_t ship_bundle_bytes_max = std::size_t{256} << 10;

/// Whether `x` is a `ship` or a `ship_ack`.
[[nodiscard]] bool is_of_stream(const message& x);

/// What to send to one node.
struct stream_bundles {
  ack_bundle acks; ///< May be empty.
  std::vector<ship_bundle> ships;
};

/// Splits messages into bundles. Acknowledgements travel with the records only if these are few.
/// @pre all messages are of streams.
[[nodiscard]] stream_bundles bundle_streams(std::vector<message> messages);

} // namespace troupe::storage
