/// Encodes and decodes the messages of service calls (RPCs) between nodes, as Protobuf.
#pragma once

#include "actors/remote/codec.hpp"
#include "router/calls/call.hpp"

#include <string>
#include <string_view>

namespace troupe::router {

[[nodiscard]] std::string encode(const invocation& x); ///< One attempt of a call.
[[nodiscard]] std::string encode(const invocation_result& x);
[[nodiscard]] std::string encode(const cancellation& x);
[[nodiscard]] std::string encode(const stream_credit& x); ///< Stream flow control.
[[nodiscard]] std::string encode(const upload_part& x);   ///< Part of a request stream.

/// Each fails with ec::malformed on anything that `encode` cannot have written.
[[nodiscard]] expected<invocation> decode_invocation(std::string_view bytes);
[[nodiscard]] expected<invocation_result> decode_result(std::string_view bytes);
[[nodiscard]] expected<cancellation> decode_cancellation(std::string_view bytes);
[[nodiscard]] expected<stream_credit> decode_credit(std::string_view bytes);
[[nodiscard]] expected<upload_part> decode_upload(std::string_view bytes);

/// Adds these codecs, and those of batches, to `codecs`, so that the messages can cross nodes.
void register_codecs(actors::message_codecs& codecs);

} // namespace troupe::router
