/// Converts the small files of replicas to Protobuf and back. Decoding fails with
/// `ec::malformed` on bytes that are not Protobuf, and on ids of a wrong length.
/// docs/internals/formats/node-log.md describes the files.
#pragma once

#include "actors/base/bytes.hpp"
#include "actors/base/error.hpp"
#include "storage/model/hard_state.hpp"

#include <cstdint>
#include <span>
#include <vector>

namespace troupe::storage {

[[nodiscard]] byte_buffer encode(const identity& x);

/// Fails with `ec::version_mismatch` if an earlier version has written the replica's files,
/// which this one cannot read.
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
