/// Message framing for connections to nodes: `[u32 length LE][u32 crc32c LE][body]`.
///
/// The checksum covers the body. The reader checks the length before it allocates memory,
/// and the checksum before the body is parsed, so an unauthenticated peer cannot exhaust
/// memory. docs/internals/formats/link.md has the grammar.
#pragma once

#include "actors/base/bytes.hpp"
#include "actors/base/error.hpp"

#include <cstddef>
#include <functional>
#include <optional>
#include <span>
#include <string_view>

namespace troupe::cluster {

inline constexpr std::size_t frame_header_bytes = 8;

/// Appends `body` to `out` as one frame.
/// @pre `body` is shorter than 4 GiB.
void append_frame(byte_buffer& out, std::string_view body);

/// Appends a frame whose body `write` puts into the given `body_bytes` bytes of `out`.
/// @pre `body_bytes` is less than 4 Gi.
void append_frame(
  byte_buffer& out, std::size_t body_bytes,
  const std::function<void(std::span<std::byte>)>& write);

/// Splits a stream into frames. After an error, close the stream.
class frame_reader {
public:
  /// Frames with a larger body are rejected.
  explicit frame_reader(std::size_t body_bytes_max) : body_bytes_max_{body_bytes_max} {}

  /// Appends the next bytes of the stream.
  void feed(byte_view bytes);

  /// Like `feed`, but avoids the copy if no partial frame is buffered.
  void adopt(byte_buffer bytes);

  /// Returns the body of the next frame, or none if it is incomplete. The view is valid
  /// until the next call of `feed`, `adopt` or `next`. Fails with ec::too_large or ec::malformed.
  [[nodiscard]] expected<std::optional<std::string_view>> next();

  /// Returns true if no partial frame is buffered.
  [[nodiscard]] bool empty() const { return begin_ == buffer_.size(); }

  [[nodiscard]] std::size_t buffered_bytes() const { return buffer_.size() - begin_; }

  /// Changes the size limit for the following frames.
  void limit(std::size_t body_bytes_max) { body_bytes_max_ = body_bytes_max; }

private:
  std::size_t body_bytes_max_;
  byte_buffer buffer_;
  std::size_t begin_ = 0; // Offset of the first byte that was not returned yet.
};

} // namespace troupe::cluster
