/// The Protobuf form of link frames.
#pragma once

#include "actors/base/bytes.hpp"
#include "actors/base/error.hpp"
#include "cluster/link/frame.hpp"

#include <string_view>

namespace troupe::cluster {

/// Appends the frame to the bytes of a stream (cluster/link/framing.hpp).
void append_frame(byte_buffer& out, link_frame x);

/// Fails with ec::malformed for bytes that `append_frame` cannot have written.
[[nodiscard]] expected<link_frame> decode_link_frame(std::string_view bytes);

} // namespace troupe::cluster
