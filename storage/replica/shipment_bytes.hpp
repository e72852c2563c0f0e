/// Converts messages with records to bytes and back. Their form is flat: a header, and then
/// the records as they are in the logs. docs/internals/formats/shard.md describes it.
///
/// Cost: encoding copies the bytes of the records once, and decoding twice.
#pragma once

#include "actors/base/error.hpp"
#include "storage/replica/protocol.hpp"

#include <string>
#include <string_view>

namespace troupe::storage {

/// @pre the body is a `ship`.
[[nodiscard]] std::string encode_shipment(const message& x);

/// Fails with `ec::malformed` on bytes that no replica sends. The core asserts what is
/// checked here, for example that records follow each other.
[[nodiscard]] expected<message> decode_shipment(std::string_view bytes);

} // namespace troupe::storage
