/// Lets a shard's master (Raft leader) yield its thread (*rest*) after slow client requests. That
/// thread also sends the heartbeats, so a batch of slow scripts would cost the leadership. During a
/// rest, requests wait in order, and the replica's actor does its other work.
/// A `turn` has the replica's state and one event's output. This file owns `rests_until` and
/// `deferred` of `mastership`, the leader-only state. The actor limits the number of requests under
/// way, and so the length of `deferred`.
#pragma once

#include "storage/model/requests.hpp"
#include "storage/replica/state.hpp"

#include <deque>

namespace troupe::storage {

[[nodiscard]] inline bool is_resting(const mastership& m) {
  return m.rests_until != time_point::max();
}

/// Begins a rest if the event has taken `replica_state::turn_budget`. Call it after each request.
/// @pre this replica is the master.
void rest_if_late(turn& t);

/// Returns whether a queued request may be handled now. Begins a rest if a read would be refused,
/// because later writes would overtake that read.
[[nodiscard]] bool may_take_older(turn& t);

/// Queues a request that arrives while `is_resting`, until `replica::tick` calls `end_rest`.
void defer(mastership& m, client_request&& request);

/// Puts `requests` at the front of `queue`, so that later requests do not overtake them.
/// Leaves `requests` empty.
void put_in_front(
  std::deque<client_request>& queue, std::deque<client_request>& requests);

/// Once the rest is over, handles the deferred requests until the next rest begins.
/// @pre this replica is the master.
void end_rest(turn& t);

} // namespace troupe::storage
