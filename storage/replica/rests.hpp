/// Lets the master of a shard yield its thread (*rest*) after an event whose requests took long.
///
/// Its thread also sends the heartbeats, so a batch of slow scripts would end the mastership.
/// While it rests, requests wait in their order, and the host attends to everything else.
///
/// This file owns `rests_until` and `deferred` of `mastership`. The host limits the number of
/// requests under way, and so the length of `deferred`.
#pragma once

#include "storage/model/requests.hpp"
#include "storage/replica/state.hpp"

#include <deque>

namespace troupe::storage {

[[nodiscard]] inline bool is_resting(const mastership& m) {
  return m.rests_until != time_point::max();
}

/// Begins a rest if the event has taken `replica_state::turn_budget`.
/// @pre this replica is the master.
void rest_if_late(turn& t);

/// Returns whether a queued request may be handled now. Begins a rest if a read would be refused,
/// because later writes would overtake that read.
[[nodiscard]] bool may_take_older(turn& t);

/// Lets a request wait for the end of the rest.
void defer(mastership& m, client_request&& request);

/// Puts `requests` at the front of `queue`, so that later requests do not overtake them.
/// Leaves `requests` empty.
void put_in_front(
  std::deque<client_request>& queue, std::deque<client_request>& requests);

/// Handles the deferred requests if the rest is over, until the next one begins.
/// @pre this replica is the master.
void end_rest(turn& t);

} // namespace troupe::storage
