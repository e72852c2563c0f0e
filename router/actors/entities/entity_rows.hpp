/// The storage keys of entities (persistent actors) and tables (key-value maps), in the keyspace
/// `space::app`. An entity's rows share a hash slot, so that one write can change them all. Replies
/// are stored to answer retries; a *receipt* is a reply that is kept while its sender may retry.
///
///     entity    = "e" service "/" size:u32 key part      ; size of the key, big-endian
///     part      = ""                                     ; the state
///               | "r" name                               ; a row of the entity
///               | "c"                                    ; its recent replies; expires
///               | "c" caller:16 number:u64               ; the reply to a call, or a receipt
///               | "c" caller:16 number:u64 "h"           ; the hash of its request; expires
///               | "t"                                    ; the table of its timers
///     table     = "t" name "/" key
///
/// Outgoing messages are in the keyspace `space::outbox`, so that they can be found without
/// reading anything else: entity "m" caller:16 number:u64 message:u32.
///
/// Timers are in that space, too (timer_rows.hpp).
#pragma once

#include "router/actors/entities/entity_call.hpp"
#include "router/data/row_tools.hpp"
#include "storage/model/data.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::router {

[[nodiscard]] std::string state_key(const entity_name& of);
[[nodiscard]] std::string row_key(const entity_name& of, std::string_view name);
[[nodiscard]] std::string reply_key(const entity_name& of, const call_id& call);
[[nodiscard]] std::string recent_replies_key(const entity_name& of);
[[nodiscard]] std::string table_key(std::string_view table, std::string_view key);
[[nodiscard]] std::string request_hash_key(const entity_name& of, const call_id& call);
[[nodiscard]] std::string timers_key(const entity_name& of);

/// Builds the shard's write. Stored replies and the state of an erased entity expire at
/// `replies_expire_at_ms`, in milliseconds since 1970. Receipts are swept from then on.
[[nodiscard]] storage::conditional_write
to_write(const entity_name& of, entity_write what, std::uint64_t replies_expire_at_ms);

/// Returns the keys to read to load an entity: state and timers if `state`, the recent replies, and
/// the replies to `calls` with their horizon (the time up to which receipts may be deleted).
[[nodiscard]] std::vector<std::string>
keys_of(const entity_name& of, bool state, const std::vector<call_id>& calls);

struct fetched_entity {
  stored_state state; ///< Without the flag `state`: no bytes and no timers.
  std::vector<std::optional<std::string>> replies; ///< One for each of `calls`.
};

/// Decodes a shard's reply to a read of `keys_of`. Pass the same `state` to both functions.
[[nodiscard]] expected<fetched_entity> read_entity(std::string_view reply, bool state);

} // namespace troupe::router
