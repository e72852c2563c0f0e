#include "cluster/link/framing.hpp"

#include "actors/base/assert.hpp"

#include <algorithm>
#include <cstring>
#include <limits>
#include <string>
#include <utility>

namespace troupe::cluster {

void append_frame(byte_buffer& out, std::string_view body) {
  append_frame(out, body.size(), [body](std::span<std::byte> to) {
    if (!body.empty())
      std::memcpy(to.data(), body.data(), body.size());
  });
}

void append_frame(
  byte_buffer& out, std::size_t body_bytes,
  const std::function<void(std::span<std::byte>)>& write) {
  TROUPE_ASSERT(body_bytes <= std::numeric_limits<std::uint32_t>::max());
  const auto at = out.size();
  out.resize(at + frame_header_bytes + body_bytes);
  const auto body = std::span{out}.subspan(at + frame_header_bytes);
  write(body);
  store_u32(out.data() + at, static_cast<std::uint32_t>(body_bytes));
  store_u32(out.data() + at + 4, crc32c(body));
}

void frame_reader::feed(byte_view bytes) {
  buffer_.erase(buffer_.begin(), buffer_.begin() + static_cast<std::ptrdiff_t>(begin_));
  begin_ = 0;
  // A large frame comes in many pieces, and would be copied whenever the buffer grows.
  if (buffer_.size() >= frame_header_bytes)
    if (const auto length
        = std::min<std::size_t>(load_u32(buffer_.data()), body_bytes_max_);
        length > buffer_.capacity())
      buffer_.reserve(length + length / 8 + bytes.size());
  append(buffer_, bytes);
}

void frame_reader::adopt(byte_buffer bytes) {
  if (!empty())
    return feed(bytes);
  buffer_ = std::move(bytes);
  begin_ = 0;
}

expected<std::optional<std::string_view>> frame_reader::next() {
  auto held = byte_view{buffer_}.subspan(begin_);
  if (held.size() < frame_header_bytes)
    return std::optional<std::string_view>{};
  auto length = std::size_t{load_u32(held.data())};
  if (length > body_bytes_max_)
    return fail(
      ec::too_large, "a frame of " + std::to_string(length)
                       + " bytes exceeds the limit of " + std::to_string(body_bytes_max_)
                       + "; is this the port for nodes and shells (LINK in 'members')?");
  if (held.size() < frame_header_bytes + length)
    return std::optional<std::string_view>{};
  auto body = held.subspan(frame_header_bytes, length);
  if (crc32c(body) != load_u32(held.data() + 4))
    return fail(ec::malformed, "wrong checksum of a frame; the stream is damaged");
  begin_ += frame_header_bytes + length;
  return std::optional{as_text(body)};
}

} // namespace troupe::cluster
