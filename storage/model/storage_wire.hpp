/// The Protobuf encoding of two metadata files: IDENT, which names the replica that owns a
/// directory, and REPLICAS, which lists a node's replicas (docs/internals/formats/node-log.md).
/// Decoding fails with `ec::malformed` on bytes that are not Protobuf, or ids of a wrong length.
#pragma once

#include "actors/base/bytes.hpp"
#include "actors/base/error.hpp"
#include "storage/model/hard_state.hpp"

#include <cstdint>
#include <span>
#include <vector>

namespace troupe::storage {

[[nodiscard]] byte_buffer encode(const identity& x);

/// Decodes IDENT. Fails with `ec::version_mismatch` if the replica's files have another format.
[[nodiscard]] expected<identity> decode_identity(byte_view bytes);

enum class replica_stage : std::uint8_t {
  creating, ///< Its directory is being created.
  created,
  removed, ///< It must never be created again.
};

/// An entry of the node's file REPLICAS.
struct replica_entry {
  shard_id shard;
  replica_id replica;
  replica_stage stage = replica_stage::creating;

  friend bool operator==(const replica_entry&, const replica_entry&) = default;
};

[[nodiscard]] byte_buffer encode(std::span<const replica_entry> x);
[[nodiscard]] expected<std::vector<replica_entry>> decode_replicas(byte_view bytes);

} // namespace troupe::storage
