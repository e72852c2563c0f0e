/// The actor that keeps a node's shard routing table, and forwards reads and writes to other nodes.
///
/// Callers read the table from `snapshot_cell` or by `subscribe_data`, and send to local replicas
/// directly. For a remote replica they send a `forward` to this actor, which passes the answers to
/// the caller's sink (callback object). When the link (connection) to a node breaks, every sink
/// with requests to that node is told `lost`. Requests that have surely not arrived are refused.
/// The actor also tells masters which client sessions are closed, so that the masters can delete
/// the replies that they keep to deduplicate writes.
#pragma once

#include "actors/base/config_key.hpp"
#include "actors/base/noncopyable.hpp"
#include "actors/engine/behavior.hpp"
#include "cluster/link/messages.hpp"
#include "cluster/membership/messages.hpp"
#include "registry/registry_actor.hpp"
#include "router/data/forwards.hpp"
#include "router/data/map_builder.hpp"
#include "router/data/messages.hpp"
#include "router/data/sessions.hpp"
#include "router/data/snapshot_cell.hpp"

#include <chrono>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

namespace troupe::router {

struct data_router_config {
  forwards_config forwards; ///< Limits for the requests in flight to each node.

  /// How often masters are told about closed sessions.
  std::chrono::milliseconds closings_interval{1'000};

  [[nodiscard]] static const std::vector<config_key>& keys();

  /// Returns none, or ec::invalid_config naming the key, the value and the allowed range.
  [[nodiscard]] error validate() const;
};

using data_router_actor = caf::typed_actor<
  // Changes of shards and masters from the registry (cluster directory); returns the push's number.
  caf::replies_to<registry::push>::with<std::uint64_t>,
  // From membership and the links.
  caf::reacts_to<cluster::member_news>, caf::reacts_to<cluster::link_news>,
  // From this node's shards.
  caf::reacts_to<storage::replica_opened>, caf::reacts_to<storage::replica_news>,
  // Subscribes to changes of the map.
  caf::reacts_to<subscribe_data>,
  // Forwards requests to another node; from ports and actors of this node.
  caf::reacts_to<forward>,
  // From replicas of other nodes.
  caf::reacts_to<storage::remote_answers>,
  // Private: masters' answers about closed sessions, and the actor's own timer.
  caf::reacts_to<closings_answered>, caf::reacts_to<caf::tick_atom>>;

/// The dependencies of the data router. Must outlive the router.
struct data_router_environment {
  const actors::actor_context* context = nullptr;
  node_id self;
  cluster::links_actor links;
  cluster::membership_actor membership;
  registry::registry_actor registry;
  caf::typed_actor<caf::reacts_to<storage::subscribe_shards>> shards;
  snapshot_cell* snapshots = nullptr; ///< Where the routing table is published.
  session_table* sessions = nullptr;
  data_router_config config;
};

struct data_router_metrics {
  explicit data_router_metrics(metrics_registry& registry);

  counter& forwarded; ///< Requests sent to other nodes.
  counter& refused;   ///< Requests that could not be sent.
  counter& lost;      ///< Callers whose requests were lost with a link.
};

class data_router_state : public noncopyable {
public:
  static inline constexpr const char* name = "data-router";
  using pointer = data_router_actor::stateful_pointer<data_router_state>;

  explicit data_router_state(pointer self) : self_{self} {}

  void start(const data_router_environment* environment);

  std::uint64_t on(const registry::push& x);
  void on(const cluster::member_news& x);
  void on(const cluster::link_news& x);
  void on(const storage::replica_opened& x);
  void on(const storage::replica_news& x);
  void on(const subscribe_data& x);
  void on(forward& x);
  void on(storage::remote_answers& x);
  void on(const closings_answered& x);
  void on(const caf::down_msg& x);
  void tick();

private:
  /// A replica on another node. `replica` is null while it is looked up.
  struct reference {
    storage::replica_actor replica;
    std::vector<std::pair<forwards::batch_id, storage::remote_requests>> waiting;
  };
  using place = std::pair<node_id, shard_id>;

  void listen(registry::entry_kind kind);
  void publish();
  void serve_here(forward& x);
  void look_up(const place& where);
  void
  send(const place& where, forwards::batch_id batch, storage::remote_requests requests);
  void failed(const place& where, forwards::batch_id batch, const error& why);
  void tell_closings();
  [[nodiscard]] time_point now() const { return environment_->context->clock->now(); }

  pointer self_;
  const data_router_environment* environment_ = nullptr;
  data_map_builder builder_;
  data_snapshot_ptr published_;
  std::map<shard_id, storage::replica_actor> local_;
  std::map<shard_id, std::shared_ptr<const storage::replica_reader>> readers_;
  std::map<caf::actor_addr, data_listener> listeners_;
  std::optional<forwards> forwards_;
  std::map<place, reference> references_;
  std::map<caf::actor_addr, place> places_; // Places of references.
  std::set<node_id> pinned_;                // Nodes whose links are kept open.
  std::set<node_id> cut_off_;               // Nodes whose links are broken now.
  session_closings closings_;
  std::shared_ptr<data_sink> closings_sink_;
  std::optional<data_router_metrics> metrics_;
};

/// Returns the behavior to spawn the router with. @pre `environment` outlives the actor.
data_router_actor::behavior_type make_data_router(
  data_router_actor::stateful_pointer<data_router_state> self,
  const data_router_environment* environment);

} // namespace troupe::router
