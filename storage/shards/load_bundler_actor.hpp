/// Collects the loads of the replicas of one loop, and gives them to one row loader at the end
/// of the loop's turn. The loaders take turns.
#pragma once

#include "storage/shards/row_loader_actor.hpp"

#include <cstddef>
#include <vector>

#include <caf/stateful_actor.hpp>

namespace troupe::storage {

using load_bundler_actor = caf::typed_actor<
  // From the replicas of its loop.
  caf::reacts_to<load_job>,
  // Private: sends what was collected.
  caf::reacts_to<caf::flush_atom>>;

struct load_bundler_state {
  static inline constexpr const char* name = "load-bundler";
  std::vector<load_job> jobs;
  std::size_t bundle_count = 0;
};

/// Spawn function.
/// @pre `context` outlives the actor, and there is a loader.
load_bundler_actor::behavior_type make_load_bundler(
  load_bundler_actor::stateful_pointer<load_bundler_state> self,
  const actors::actor_context* context, const std::vector<row_loader_actor>& loaders);

} // namespace troupe::storage
