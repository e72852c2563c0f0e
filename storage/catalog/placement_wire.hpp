/// Converts what the charter, the catalog and the registry say of shards to bytes and
/// back. Decoding fails with ec::malformed, also on values that `validate` refuses.
/// docs/internals/formats/catalog.md describes the formats.
#pragma once

#include "actors/base/bytes.hpp"
#include "storage/catalog/placement.hpp"
#include "storage/catalog/slot_plan.hpp"

#include <string>

namespace troupe::storage {

/// The settings in the charter.
[[nodiscard]] std::string encode(const storage_genesis& x);
[[nodiscard]] expected<storage_genesis> decode_genesis(byte_view bytes);

/// The value of "placement/<shard>" in the catalog.
[[nodiscard]] std::string encode(const placement& x);
[[nodiscard]] expected<placement> decode_placement(byte_view bytes);

/// The value of "slots" in the catalog.
[[nodiscard]] std::string encode(const slot_plan& x);
[[nodiscard]] expected<slot_plan> decode_slot_plan(byte_view bytes);

/// The value of "slots-wanted", and the map in that of "slots". Its ranges ascend and do not
/// overlap.
[[nodiscard]] std::string encode(const slot_map& x);
[[nodiscard]] expected<slot_map> decode_slot_map(byte_view bytes);

/// The value of "nodes" in the catalog.
[[nodiscard]] std::string encode(const node_orders& x);
[[nodiscard]] expected<node_orders> decode_node_orders(byte_view bytes);

/// The value of "node-names" in the catalog.
[[nodiscard]] std::string encode(const node_names& x);
[[nodiscard]] expected<node_names> decode_node_names(byte_view bytes);

/// The value of the registry entry "shard/<shard>".
[[nodiscard]] byte_buffer encode(const shard_role_entry& x);
[[nodiscard]] expected<shard_role_entry> decode_shard_role(byte_view bytes);

/// The value of the registry entry "damage/<shard>".
[[nodiscard]] byte_buffer encode(const damage_entry& x);
[[nodiscard]] expected<damage_entry> decode_damage(byte_view bytes);

} // namespace troupe::storage
