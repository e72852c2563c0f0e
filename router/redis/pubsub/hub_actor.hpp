/// The actor of Redis Pub/Sub. It exchanges packets with other nodes, runs the timers, and keeps
/// `notify-keyspace-events` in the catalog (the cluster's metadata). It has no timer when idle.
#pragma once

#include "actors/engine/behavior.hpp"
#include "actors/engine/wake_timer.hpp"
#include "router/data/data_client_actor.hpp"
#include "router/redis/pubsub/hub.hpp"
#include "router/redis/pubsub/messages.hpp"

#include <cstdint>
#include <functional>
#include <set>

#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

namespace troupe::router::redis {

/// The actor's dependencies. `context` and `hub` must outlive the actor.
struct pubsub_environment {
  const actors::actor_context* context = nullptr;
  pubsub_hub* hub = nullptr;  ///< The node's shared Pub/Sub state.
  cluster::links_actor links; ///< Owns the connections to other nodes.
  cluster::membership_actor membership;
  registry::registry_actor registry; ///< Pushes changes of the catalog.
  data_client_actor data;            ///< Writes to the catalog.
};

class pubsub_state {
public:
  static inline constexpr const char* name = "pubsub";
  using pointer = pubsub_actor::stateful_pointer<pubsub_state>;

  explicit pubsub_state(pointer self) : self_{self} {}

  void start(pubsub_environment environment);
  void on(const cluster::peer_identity& from, const pubsub_packet& x);
  void on(const cluster::member_news& x);
  void on(const cluster::link_news& x);
  std::uint64_t on(const registry::push& x); ///< Applies settings; returns `x.number`.
  void tick(std::uint64_t number);           ///< Handles the timer, unless it is stale.
  /// Applies `event` to the hub, sends the packets that are due, and sets the timer.
  void turn(const std::function<void(pubsub_hub::access)>& event = {});

private:
  void store(event_request x);

  pointer self_;
  pubsub_environment in_;
  // The end of a pinned link means that its node is unreachable.
  std::set<node_id> pinned_;
  actors::wake_timer alarm_;
};

/// Starts the actor and returns its message handlers. Pass it to CAF's `spawn`.
pubsub_actor::behavior_type make_pubsub(
  pubsub_actor::stateful_pointer<pubsub_state> self, pubsub_environment environment);

} // namespace troupe::router::redis
