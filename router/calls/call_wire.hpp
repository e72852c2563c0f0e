/// Encodes the messages of service calls for the links between nodes.
#pragma once

#include "actors/remote/codec.hpp"
#include "router/calls/call.hpp"

#include <string>
#include <string_view>

namespace troupe::router {

[[nodiscard]] std::string encode(const invocation& x);
[[nodiscard]] std::string encode(const invocation_result& x);
[[nodiscard]] std::string encode(const cancellation& x);
[[nodiscard]] std::string encode(const stream_credit& x);
[[nodiscard]] std::string encode(const upload_part& x);

/// Each fails with ec::malformed on anything that `encode` cannot have written.
[[nodiscard]] expected<invocation> decode_invocation(std::string_view bytes);
[[nodiscard]] expected<invocation_result> decode_result(std::string_view bytes);
[[nodiscard]] expected<cancellation> decode_cancellation(std::string_view bytes);
[[nodiscard]] expected<stream_credit> decode_credit(std::string_view bytes);
[[nodiscard]] expected<upload_part> decode_upload(std::string_view bytes);

/// Lets this folder's messages cross links.
void register_codecs(actors::message_codecs& codecs);

} // namespace troupe::router
