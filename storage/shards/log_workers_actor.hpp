/// The actors that wait for the disk on behalf of the log writer. Production spawns them detached.
#pragma once

#include "actors/engine/behavior.hpp"
#include "storage/shards/log_messages.hpp"

#include <caf/typed_event_based_actor.hpp>

namespace troupe::storage {

using segment_maker_actor = caf::typed_actor<
  // Performs a job. Answers with `segments_done`.
  caf::reacts_to<do_segments>>;

/// Spawn function. The actor ends with the error of the first job that fails.
/// @pre `context` outlives the actor.
segment_maker_actor::behavior_type make_segment_maker(
  segment_maker_actor::pointer self, const actors::actor_context* context);

using log_worker_actor = caf::typed_actor<
  // Performs work, in the order of its arrival.
  caf::reacts_to<log_work>>;

/// Spawn function. The actor reports its waits to `room`, which may be null, as `who`.
/// @pre `context` and `room` outlive the actor.
log_worker_actor::behavior_type make_log_worker(
  log_worker_actor::pointer self, const actors::actor_context* context, disk_room* room,
  log_waiter who);

} // namespace troupe::storage
