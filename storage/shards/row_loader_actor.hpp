/// Reads rows from disk for replicas, whose own thread must not wait for the disk.
///
/// The actor blocks, so it has its own thread in production. A node has several, because parallel
/// reads are faster. If a replica's database is corrupt, only that replica ends, with ec::corrupt.
/// Any other error ends the actor, and with it the node.
#pragma once

#include "actors/engine/behavior.hpp"
#include "storage/model/disk_room.hpp"
#include "storage/shards/store_messages.hpp"

#include <cstddef>
#include <memory>
#include <vector>

#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

namespace troupe::storage {

using load_taker = caf::typed_actor<caf::reacts_to<load_job>>;

/// The load jobs that the replicas of an event loop have issued in one iteration (*turn*).
///
/// Waking a thread costs as much as reading a row from the page cache. So one loader takes all
/// jobs, and answers at the end. If reading is slow, it passes the rest to the `helpers`.
struct load_bundle {
  std::vector<load_job> jobs;
  std::shared_ptr<const std::vector<load_taker>> helpers; ///< May include the receiver.
};

using row_loader_actor = caf::typed_actor<
  // Read rows. Answer with `rows_found`.
  caf::reacts_to<load_job>, caf::reacts_to<load_bundle>,
  // Executes a follower read or a scan on a snapshot. Answers with `read_answered`.
  caf::reacts_to<read_job>>;

/// Spawn function of a row loader. It reports the times of its loads to `room`, unless that is null.
/// @pre `context` and `room` outlive the actor.
row_loader_actor::behavior_type make_row_loader(
  row_loader_actor::pointer self, const actors::actor_context* context, disk_room* room);

/// Collects the loads of the replicas of one loop, and gives them to one row loader at the end
/// of the loop's turn. The loaders take turns.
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

/// Spawn function of a bundler. @pre `context` outlives the actor, and there is a loader.
load_bundler_actor::behavior_type make_load_bundler(
  load_bundler_actor::stateful_pointer<load_bundler_state> self,
  const actors::actor_context* context, const std::vector<row_loader_actor>& loaders);

} // namespace troupe::storage

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::storage::load_bundle)
