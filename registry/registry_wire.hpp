/// Protobuf encoding of the service registry's gossip messages and entries for service instances.
/// Decoding fails with ec::malformed for bytes that no encoder of this or a later version
/// writes. Input may come from any process that reaches the port: no length is trusted.
#pragma once

#include "actors/base/bytes.hpp"
#include "actors/remote/codec.hpp"
#include "registry/entries.hpp"
#include "registry/sync.hpp"

namespace troupe::registry {

[[nodiscard]] byte_buffer encode(const sync_message& x);
[[nodiscard]] byte_buffer encode(const provider_entry& x);

/// Parses a gossip message, and validates each of its deltas (runs of writes) with `check_shape`.
[[nodiscard]] expected<sync_message> decode_sync(byte_view bytes);
[[nodiscard]] expected<provider_entry> decode_provider(byte_view bytes);

/// Adds the registry's encoders and decoders to `codecs`, so that its messages can cross nodes.
void register_codecs(actors::message_codecs& codecs);

} // namespace troupe::registry
