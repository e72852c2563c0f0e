/// Link frames to bytes and back. They are Protobuf, except those of fixed_payload.hpp.
#pragma once

#include "actors/base/bytes.hpp"
#include "actors/base/error.hpp"
#include "cluster/link/frame.hpp"

#include <cstdint>
#include <string_view>

namespace troupe::cluster {

/// Appends the frame to the bytes of a stream (cluster/link/framing.hpp), in the form of the
/// connection's `version`.
void append_frame(
  byte_buffer& out, link_frame x, std::uint32_t version = link_version_min);

/// Fails with ec::malformed for bytes that `append_frame` cannot have written.
[[nodiscard]] expected<link_frame> decode_link_frame(std::string_view bytes);

} // namespace troupe::cluster
