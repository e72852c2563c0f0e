/// Decodes the Protobuf messages that release 0.1 (commit 7d9aa6a) stored, for the migration of its
/// data directories. Invalid bytes give `ec::corrupt`.
#pragma once

#include "actors/base/bytes.hpp"
#include "storage/catalog/placement.hpp"
#include "storage/model/hard_state.hpp"
#include "storage/model/record.hpp"

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

namespace troupe::migration {

/// A record as the old log has it.
struct old_record {
  storage::position at;
  storage::record_payload payload;
};

/// A replica's epoch (Raft term) and vote. The file HARD has two copies, as one may be torn.
struct old_hard_state {
  storage::hard_state state;
  lsn synced_hint;              ///< The log was durable up to here.
  std::uint64_t generation = 0; ///< Higher in the newer copy.
};

/// Decodes a batch of log records, whose first one has the position `first`.
[[nodiscard]] expected<std::vector<old_record>>
decode_old_batch(byte_view bytes, storage::position first);

/// Decodes a log record that was saved in the replica's folder `lost+found`.
[[nodiscard]] expected<old_record> decode_old_record(byte_view bytes);

[[nodiscard]] expected<old_hard_state> decode_old_hard_state(byte_view bytes);

/// Decodes the file IDENT: cluster, shard and replica id. None if another release wrote it.
[[nodiscard]] expected<std::optional<storage::identity>>
decode_old_identity(byte_view bytes);

/// Decodes a shard's placement: its replicas and their nodes.
[[nodiscard]] expected<storage::placement> decode_old_placement(std::string_view bytes);

// These decode the store's metadata: the last applied log position, and the shard's members.
[[nodiscard]] expected<storage::position> decode_old_applied(std::string_view bytes);
[[nodiscard]] expected<storage::shard_config> decode_old_config(std::string_view bytes);

} // namespace troupe::migration
