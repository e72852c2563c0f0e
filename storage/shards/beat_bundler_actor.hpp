/// Saves network messages: bundles the Raft heartbeats (*Beats*), log records and acknowledgements
/// of all replicas of a node by destination, and distributes received bundles to the replicas.
/// Beats within 2 ms share a bundle; those that a read waits for bypass this actor. Records and
/// their acknowledgements (*streams*) wait only for the end of the event loop's iteration.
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

using beat_bundler_actor = caf::typed_actor<
  // From this node's replicas.
  caf::reacts_to<node_beat>,
  // From the bundlers of other nodes.
  caf::reacts_to<cluster::peer_identity, beat_bundle>,
  caf::reacts_to<cluster::peer_identity, ship_bundle>,
  caf::reacts_to<cluster::peer_identity, ack_bundle>,
  // A connection (*link*) to another node has changed its state.
  caf::reacts_to<cluster::link_news>,
  // From this node's shards actor.
  caf::reacts_to<replica_opened>, caf::reacts_to<forget_replica>,
  // Private: sends the Beats that were collected, and the messages of streams.
  caf::reacts_to<caf::flush_atom>, caf::reacts_to<atom::round>>;

/// The name under which other nodes address the bundler.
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
  void flush(); ///< Sends the collected Beats.
  /// Moves the messages of a received `ship_bundle` or `ack_bundle` to their local replicas.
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

/// Spawn function. `links` sends to other nodes. The caller must subscribe the actor to `link_news`
/// and announce each replica with `replica_opened`. @pre `context` outlives the actor.
beat_bundler_actor::behavior_type make_beat_bundler(
  beat_bundler_actor::stateful_pointer<beat_bundler_state> self,
  const actors::actor_context* context, note_sender links);

} // namespace troupe::storage
