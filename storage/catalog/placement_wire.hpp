/// Encodes and decodes the metadata on shards, for the catalog (the replicated metadata store) and
/// the registry (a gossiped directory). Decoding fails with ec::malformed, also on values that
/// `validate` refuses. docs/internals/formats/catalog.md describes the formats.
#pragma once

#include "actors/base/bytes.hpp"
#include "storage/catalog/placement.hpp"
#include "storage/catalog/slot_plan.hpp"

#include <string>

namespace troupe::storage {

/// The storage settings that were fixed when the cluster was created.
[[nodiscard]] std::string encode(const storage_genesis& x);
[[nodiscard]] expected<storage_genesis> decode_genesis(byte_view bytes);

/// A shard's replicas and their nodes: "placement/<shard>" in the catalog.
[[nodiscard]] std::string encode(const placement& x);
[[nodiscard]] expected<placement> decode_placement(byte_view bytes);

/// Which shard owns which slots (hash partitions), and any running move: "slots" in the catalog.
[[nodiscard]] std::string encode(const slot_plan& x);
[[nodiscard]] expected<slot_plan> decode_slot_plan(byte_view bytes);

/// Only the owners, as ascending disjoint ranges: "slots-wanted", and the map within "slots".
[[nodiscard]] std::string encode(const slot_map& x);
[[nodiscard]] expected<slot_map> decode_slot_map(byte_view bytes);

/// Operators' drain and maintenance orders: "nodes" in the catalog.
[[nodiscard]] std::string encode(const node_orders& x);
[[nodiscard]] expected<node_orders> decode_node_orders(byte_view bytes);

/// The names of the nodes with replicas: "node-names" in the catalog.
[[nodiscard]] std::string encode(const node_names& x);
[[nodiscard]] expected<node_names> decode_node_names(byte_view bytes);

/// A shard's current master: the registry entry "shard/<shard>".
[[nodiscard]] byte_buffer encode(const shard_role_entry& x);
[[nodiscard]] expected<shard_role_entry> decode_shard_role(byte_view bytes);

/// A replica that must be replaced: the registry entry "damage/<shard>".
[[nodiscard]] byte_buffer encode(const damage_entry& x);
[[nodiscard]] expected<damage_entry> decode_damage(byte_view bytes);

} // namespace troupe::storage
