/// Evicts keys, so that a Redis database stays within its `maxmemory`.
///
/// A cursor (clock hand) cycles through the key index. Of each sample, the fifth that the policy
/// values least may be evicted. The hand is stored, so an evaluation that has waited for the rows
/// of a sample finds the same sample again. Each eviction frees up to 1 % more than it must, so
/// that most writes need none.
///
/// Source: Redis 7.0, evict.c, which samples at random.
#pragma once

#include "router/redis/values/live_rows.hpp"

#include <cstddef>

namespace troupe::router::redis {

/// Evicts keys if the database exceeds its budget, and sets `live_rows::is_full`. What one
/// evaluation cannot do, the master does later by itself. Call it before the command.
/// @param terms those of `rows`, or those that an earlier call has stored
/// @param added_bytes about what the command adds
/// @pre the database lives in one slot.
void make_room(live_rows& rows, const database_terms& terms, std::size_t added_bytes);

} // namespace troupe::router::redis
