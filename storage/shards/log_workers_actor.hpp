/// Two actors that do the blocking disk I/O of the node's write-ahead log, so that the log writer's
/// event loop never waits. Each has its own thread in production.
#pragma once

#include "actors/engine/behavior.hpp"
#include "storage/shards/log_messages.hpp"

#include <caf/typed_event_based_actor.hpp>

namespace troupe::storage {

using segment_maker_actor = caf::typed_actor<
  // Creates or removes log files (*segments*). Answers with `segments_done`.
  caf::reacts_to<do_segments>>;

/// Spawn function. The actor ends with the error of the first job that fails.
/// @pre `context` outlives the actor.
segment_maker_actor::behavior_type make_segment_maker(
  segment_maker_actor::pointer self, const actors::actor_context* context);

using log_worker_actor = caf::typed_actor<
  // Runs the function in each message, in the order of arrival.
  caf::reacts_to<log_work>>;

/// Spawn function. The actor tells the disk monitor `room` (may be null) since when it is blocked,
/// under the name `who`. @pre `context` and `room` outlive the actor.
log_worker_actor::behavior_type make_log_worker(
  log_worker_actor::pointer self, const actors::actor_context* context, disk_room* room,
  log_waiter who);

} // namespace troupe::storage
