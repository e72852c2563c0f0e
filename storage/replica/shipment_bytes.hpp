/// Converts replication messages with log records to bytes and back. Their form is flat: a header,
/// and then the records as they are in the logs. docs/internals/formats/shard.md describes it.
///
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

/// Fails with `ec::malformed` on bytes that no replica sends. The core asserts what is
/// checked here, for example that records follow each other.
[[nodiscard]] expected<message> decode_shipment(std::string_view bytes);

/// The messages of a `ship_bundle` or an `ack_bundle`.
/// @pre each is a `ship` or a `ship_ack`.
[[nodiscard]] std::string encode_bundle(std::span<const message> messages);

/// Fails as `decode_shipment` does.
[[nodiscard]] expected<std::vector<message>> decode_bundle(std::string_view bytes);

} // namespace troupe::storage
