/// Converts the client requests that a node forwards to a shard on another node, and their answers,
/// to Protobuf and back. With `is_flat`, `encode` uses the form of `data_bytes.hpp` instead where
/// it can. Decoding accepts both. docs/internals/formats/shard.md describes the format.
#pragma once

#include "storage/model/data.hpp"

#include <string>
#include <string_view>

namespace troupe::actors {
class message_codecs;
} // namespace troupe::actors

namespace troupe::storage {

/// Registers the codecs of the messages below.
void register_data_codecs(actors::message_codecs& codecs);

[[nodiscard]] std::string encode(const remote_requests& x);
[[nodiscard]] std::string encode(const remote_answers& x);

/// Fail with `ec::malformed` on bytes that no `encode` produces.
[[nodiscard]] expected<remote_requests> decode_requests(std::string_view bytes);
[[nodiscard]] expected<remote_answers> decode_answers(std::string_view bytes);

} // namespace troupe::storage
