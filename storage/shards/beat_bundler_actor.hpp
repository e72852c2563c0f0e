/// Sends the heartbeats (*Beats*) and records of a node's replicas, and their acknowledgements, in
/// bundles. Passes the messages of received bundles to the replicas.
///
/// Beats that are sent within 2 ms share a bundle. Beats that a read waits for are sent
/// directly and do not come here. Records and their acknowledgements wait only for the end of
/// the loop's turn.
#pragma once

#include "actors/engine/behavior.hpp"
#include "cluster/link/messages.hpp"
#include "storage/replica/bundles.hpp"
#include "storage/replica/messages.hpp"

#include <map>
#include <vector>

#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

namespace troupe::storage {

/// Sends the Beats of a node's replicas in bundles.
using beat_bundler_actor = caf::typed_actor<
  // From this node's replicas.
  caf::reacts_to<node_beat>,
  // From the bundlers of other nodes.
  caf::reacts_to<cluster::peer_identity, beat_bundle>,
  caf::reacts_to<cluster::peer_identity, ship_bundle>,
  caf::reacts_to<cluster::peer_identity, ack_bundle>,
  // From the links.
  caf::reacts_to<cluster::link_news>,
  // From this node's shards actor.
  caf::reacts_to<replica_opened>, caf::reacts_to<forget_replica>,
  // Private: sends the Beats that were collected, and the messages of streams.
  caf::reacts_to<caf::flush_atom>, caf::reacts_to<atom::round>>;

/// Name of the bundler in each node's directory.
inline constexpr auto beat_bundler_name = "shards/beats";

/// Addresses a message that travels by itself to its replica on the node `to`.
[[nodiscard]] cluster::post post_of(const node_id& to, message x);

class beat_bundler_state {
public:
  static inline constexpr const char* name = "beat-bundler";
  using pointer = beat_bundler_actor::stateful_pointer<beat_bundler_state>;

  explicit beat_bundler_state(pointer self) : self_{self} {}

  void start(const actors::actor_context* context, note_sender links);

  void on(node_beat& x);
  void on(const cluster::peer_identity& from, const beat_bundle& x);
  void on(const cluster::link_news& x);
  void on(const replica_opened& x);
  void on(const forget_replica& x) { replicas_.erase(x.shard); }
  void flush();
  void take_streams(const cluster::peer_identity& from, std::vector<message>& messages);
  void flush_streams();

private:
  void add_to_streams(node_beat& x);
  void send_alone(node_beat& x);
  template <class Bundle>
  void send(const node_id& to, Bundle x);

  pointer self_;
  const actors::actor_context* context_ = nullptr;
  note_sender links_;
  beat_bundles core_;
  beat_bundles streams_;
  std::map<shard_id, replica_actor> replicas_;
};

/// Spawn function. The caller must subscribe the actor to the link news and tell it of
/// each replica with `replica_opened`.
/// @pre `context` outlives the actor.
beat_bundler_actor::behavior_type make_beat_bundler(
  beat_bundler_actor::stateful_pointer<beat_bundler_state> self,
  const actors::actor_context* context, note_sender links);

} // namespace troupe::storage
