/// Sends the Beats of a node's replicas in bundles, and passes the Beats of received
/// bundles to the replicas.
///
/// Beats that are sent within 2 ms share a bundle. Beats that a read waits for are sent
/// directly and do not come here.
#pragma once

#include "actors/engine/behavior.hpp"
#include "cluster/link/messages.hpp"
#include "storage/replica/beat_bundles.hpp"
#include "storage/replica/messages.hpp"

#include <map>
#include <string>

#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

namespace troupe::storage {

/// Sends the Beats of a node's replicas in bundles.
using beat_bundler_actor = caf::typed_actor<
  // From this node's replicas.
  caf::reacts_to<node_beat>,
  // From the bundlers of other nodes.
  caf::reacts_to<cluster::peer_identity, beat_bundle>,
  // From the links.
  caf::reacts_to<cluster::link_news>,
  // From this node's shards actor.
  caf::reacts_to<replica_opened>, caf::reacts_to<forget_replica>,
  // Private: sends what was collected.
  caf::reacts_to<caf::flush_atom>>;

/// Name of the bundler in each node's directory.
inline constexpr auto beat_bundler_name = "shards/beats";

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

private:
  void send(const node_id& to, beat_bundle x);

  pointer self_;
  const actors::actor_context* context_ = nullptr;
  note_sender links_;
  beat_bundles core_;
  std::map<shard_id, replica_actor> replicas_;
};

/// Spawn function. The caller must subscribe the actor to the link news and tell it of
/// each replica with `replica_opened`.
/// @pre `context` outlives the actor.
beat_bundler_actor::behavior_type make_beat_bundler(
  beat_bundler_actor::stateful_pointer<beat_bundler_state> self,
  const actors::actor_context* context, note_sender links);

} // namespace troupe::storage
