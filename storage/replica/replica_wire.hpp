/// Converts the Raft messages between a shard's replicas to Protobuf and back, except those with
/// log records (`shipment_bytes.hpp`). docs/internals/formats/shard.md describes the format.
#pragma once

#include "storage/replica/bundles.hpp"
#include "storage/replica/protocol.hpp"

#include <string>
#include <string_view>

namespace troupe::actors {
class message_codecs;
} // namespace troupe::actors

namespace troupe::storage {

/// Registers the codecs of the messages below.
void register_replica_codecs(actors::message_codecs& codecs);

/// Serializes one message. @pre the body is not a `ship` (AppendEntries).
[[nodiscard]] std::string encode(const message& x);

/// Parses one message. Fails with `ec::malformed` on bytes that no replica sends. The Raft code
/// asserts what is checked here, so without these checks any peer could end the process.
[[nodiscard]] expected<message> decode_message(std::string_view bytes);

[[nodiscard]] std::string encode(const beat_bundle& x);

/// Parses the bundled heartbeats of several shards. Fails with `ec::malformed` if a message is
/// malformed, or is neither a heartbeat nor an acknowledgement.
[[nodiscard]] expected<beat_bundle> decode_beat_bundle(std::string_view bytes);

} // namespace troupe::storage
