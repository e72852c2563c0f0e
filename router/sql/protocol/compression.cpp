#include "router/sql/protocol/compression.hpp"

#include "actors/base/bytes.hpp"
#include "router/sql/protocol/packet.hpp"

#include <zlib.h>

namespace troupe::sql {

namespace {

constexpr std::size_t frame_header_bytes = 7;
constexpr std::size_t frame_bytes_max = std::size_t{1} << 20;

// Less is not worth it. Servers have the same limit.
constexpr std::size_t packed_bytes_min = 50;

} // namespace

bool compressor::unpack(std::string& out) {
  auto in = reader{input_};
  const auto size = in.integer(3);
  const auto number = static_cast<std::uint8_t>(in.integer(1));
  const auto before = in.integer(3);
  const auto content = in.bytes(size);
  if (in.failed() || malformed_)
    return false;
  number_ = number;
  if (before == 0) {
    out += content;
  } else {
    const auto at = out.size();
    auto made = uLongf{before};
    out.resize(at + before);
    malformed_ = ::uncompress(
                   reinterpret_cast<Bytef*>(out.data() + at), &made,
                   reinterpret_cast<const Bytef*>(content.data()), content.size())
                   != Z_OK
                 || made != before;
  }
  input_ = input_.substr(frame_header_bytes + size); // An idle client holds no buffer.
  input_.shrink_to_fit();
  return !malformed_;
}

std::string compressor::pack(std::string_view bytes) {
  auto result = std::string{};
  while (!bytes.empty()) {
    const auto part = bytes.substr(0, frame_bytes_max);
    bytes.remove_prefix(part.size());
    auto packed = std::string(part.size(), '\0');
    auto size = uLongf{packed.size()};
    // It fails if the result is not shorter. The fastest level: other clients wait meanwhile.
    const auto is_packed
      = part.size() >= packed_bytes_min
        && ::compress2(
             reinterpret_cast<Bytef*>(packed.data()), &size,
             reinterpret_cast<const Bytef*>(part.data()), part.size(), Z_BEST_SPEED)
             == Z_OK;
    const auto content = is_packed ? std::string_view{packed}.substr(0, size) : part;
    append_little_endian(result, content.size(), 3);
    append_little_endian(result, ++number_, 1);
    append_little_endian(result, is_packed ? part.size() : 0, 3);
    result += content;
  }
  return result;
}

} // namespace troupe::sql
