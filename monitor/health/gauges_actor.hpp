/// The actor that updates the Prometheus gauges of members, shards and TLS certificates, on changes
/// and periodically. It reads files, so it needs a thread of its own.
#pragma once

#include "actors/engine/behavior.hpp"
#include "actors/parts/locator.hpp"
#include "router/data/messages.hpp"
#include "storage/shards/messages.hpp"

#include <string>
#include <vector>

#include <caf/typed_event_based_actor.hpp>

namespace troupe::monitor {

using gauges_actor = caf::typed_actor<
  caf::reacts_to<cluster::member_news>, caf::reacts_to<router::data_changed>,
  // Private: the actor's own timer.
  caf::reacts_to<caf::tick_atom>>;

struct gauges_environment {
  const actors::actor_context* context = nullptr;
  storage::shards_actor shards; ///< Lists the replicas on this node.
  std::string data_folder;
  std::vector<std::string> certificates; ///< Paths of the certificates to watch.
  parts::locator* locator = nullptr; ///< Shares the measured shard sizes with modules.
};

/// Pass this to `spawn` to create the actor.
/// @pre what `environment` points to outlives the actor.
gauges_actor::behavior_type
make_gauges(gauges_actor::pointer self, const gauges_environment& environment);

} // namespace troupe::monitor
