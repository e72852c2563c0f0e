/// Evicts keys, so that a Redis database stays within its `maxmemory`.
/// A cursor (clock hand) cycles through the key index. Of each sample, the fifth that the policy
/// values least may be evicted. The hand is stored, so a command that reruns after loading a sample
/// from disk gets the same sample. Up to 1 % extra is freed, so that most writes evict nothing.
/// Source: Redis 7.0, evict.c, which samples at random.
#pragma once

#include "router/redis/values/live_rows.hpp"

#include <cstddef>

namespace troupe::router::redis {

/// Evicts keys from `rows`, a command's view of the database, if that exceeds its limit, and sets
/// `rows.is_full()`. The shard's master evicts any rest later. Call it before the command.
/// @param terms the limit and policy: those of `rows`, or those that an earlier call has stored
/// @param added_bytes about what the command adds
/// @pre the database lives in one slot.
void make_room(live_rows& rows, const database_terms& terms, std::size_t added_bytes);

} // namespace troupe::router::redis
