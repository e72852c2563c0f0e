/// Publishes the catalog (the cluster's metadata, shard 0) in the registry (the directory gossiped
/// to all nodes). Runs on each node with a replica of the catalog, and starts over when a snapshot
/// replaces that replica's store. Reading the rows blocks, so production spawns the actor detached.
#pragma once

#include "actors/engine/behavior.hpp"
#include "actors/engine/wake_timer.hpp"
#include "registry/registry_actor.hpp"
#include "storage/catalog/feed.hpp"
#include "storage/replica/messages.hpp"

#include <cstdint>
#include <optional>

#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

namespace troupe::storage {

using catalog_feed_actor = caf::typed_actor<
  // From the actor that applies the log: the store, then committed batches. Ignores other shards.
  caf::reacts_to<apply_start>, caf::reacts_to<apply_job>,
  // Private: the actor's timer.
  caf::reacts_to<caf::tick_atom, std::uint64_t>>;

class catalog_feed_state {
public:
  static inline constexpr const char* name = "catalog-feed";
  using pointer = catalog_feed_actor::stateful_pointer<catalog_feed_state>;

  explicit catalog_feed_state(pointer self) : self_{self} {}

  void start(const actors::actor_context* context, registry::registry_actor registry);

  void on(const apply_start& x);
  void on(const apply_job& x);
  void tick(std::uint64_t number);

private:
  void perform(catalog_feed::output out);
  template <class Told>
  void tell(Told what);
  [[nodiscard]] time_point now() const { return context_->clock->now(); }

  pointer self_;
  const actors::actor_context* context_ = nullptr;
  registry::registry_actor registry_;
  std::optional<catalog_feed> core_; // Follows the present store, if there is one.
  std::uint64_t store_count_ = 0;
  actors::wake_timer alarm_;
};

/// Returns the actor's behavior, for `spawn`. @pre `context` outlives the actor.
catalog_feed_actor::behavior_type make_catalog_feed(
  catalog_feed_actor::stateful_pointer<catalog_feed_state> self,
  const actors::actor_context* context, registry::registry_actor registry);

} // namespace troupe::storage
