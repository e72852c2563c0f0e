/// Encodes and decodes the frames of a link (a connection to a node). They are Protobuf, except
/// `payload` frames, which carry actor messages (see below).
#pragma once

#include "actors/base/bytes.hpp"
#include "cluster/link/frame.hpp"

#include <cstdint>
#include <string_view>

namespace troupe::cluster {

/// Appends `x` to `out` with length and checksum, in the connection's protocol `version`.
void append_frame(
  byte_buffer& out, link_frame x, std::uint32_t version = link_version_min);

/// Decodes the body of one frame, without length and checksum. Fails with ec::malformed.
[[nodiscard]] expected<link_frame> decode_link_frame(std::string_view bytes);

// -- The form of a `payload` frame from link version 3 on: a fixed header, followed by the texts.
//
//     [u8 0][u8 kind][u8 0: number, 1: name][u8 0][u32 bytes of type]
//     [u64 number of the target, or bytes of its name][u64 from][u64 call]
//     [name][type][content]
//
// Integers are little-endian. No Protobuf message begins with a zero byte, so the first byte
// tells this form from all other frames (docs/internals/formats/link.md).

/// Appends `x` as one frame (cluster/link/framing.hpp).
void append_fixed_payload(byte_buffer& out, const payload& x);

[[nodiscard]] inline bool is_fixed_payload(std::string_view body) {
  return body.starts_with('\0');
}

/// Decodes a body that `append_fixed_payload` has written. Fails with ec::malformed for others.
/// @pre `is_fixed_payload(body)`.
[[nodiscard]] expected<link_frame> decode_fixed_payload(std::string_view body);

} // namespace troupe::cluster
