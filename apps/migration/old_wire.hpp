/// Reads the Protobuf messages that release 0.1 (commit 7d9aa6a) stored. Invalid bytes are
/// `ec::corrupt`.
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

/// One of the two slots of the file HARD.
struct old_hard_state {
  storage::hard_state state;
  lsn synced_hint; ///< The log was durable up to here.
  std::uint64_t generation = 0;
};

/// Reads the records of a frame, whose first one is at `first`.
[[nodiscard]] expected<std::vector<old_record>>
decode_old_batch(byte_view bytes, storage::position first);

/// Reads a record of `lost+found`.
[[nodiscard]] expected<old_record> decode_old_record(byte_view bytes);

[[nodiscard]] expected<old_hard_state> decode_old_hard_state(byte_view bytes);

/// Returns none if another release has written the IDENT.
[[nodiscard]] expected<std::optional<storage::identity>>
decode_old_identity(byte_view bytes);

[[nodiscard]] expected<storage::placement> decode_old_placement(std::string_view bytes);

// The store's own rows.
[[nodiscard]] expected<storage::position> decode_old_applied(std::string_view bytes);
[[nodiscard]] expected<storage::shard_config> decode_old_config(std::string_view bytes);

} // namespace troupe::migration
