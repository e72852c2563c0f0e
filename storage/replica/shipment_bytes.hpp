/// Serializes *shipments*: `ship` messages, Raft's AppendEntries. The format is a header and then
/// the records as they are in the logs (docs/internals/formats/shard.md).
/// Cost: encoding and decoding each copy the bytes of the records once.
#pragma once

#include "storage/replica/protocol.hpp"

#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::storage {

/// @pre the body is a `ship`.
[[nodiscard]] std::string encode_shipment(const message& x);

/// Parses a shipment. Fails with `ec::malformed` on bytes that no replica sends. The Raft code
/// asserts what is checked here, for example that records are consecutive.
[[nodiscard]] expected<message> decode_shipment(std::string_view bytes);

/// Serializes messages of several shards that travel together to one node.
/// @pre each is a `ship` or a `ship_ack`.
[[nodiscard]] std::string encode_bundle(std::span<const message> messages);

/// Fails as `decode_shipment` does.
[[nodiscard]] expected<std::vector<message>> decode_bundle(std::string_view bytes);

} // namespace troupe::storage
