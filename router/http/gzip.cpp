#include "router/http/gzip.hpp"

#include "actors/base/assert.hpp"

#include <algorithm>

#include <fmt/format.h>
#define ZLIB_CONST
#include <zlib.h>

namespace troupe::router {

namespace {

constexpr auto gzip_window_bits = MAX_WBITS + 16; // 16 selects gzip's header.

z_stream reading(std::string_view text) {
  auto result = z_stream{};
  result.next_in = reinterpret_cast<const Bytef*>(text.data());
  result.avail_in = static_cast<uInt>(text.size());
  return result;
}

void write_into(std::string& text, std::size_t from, z_stream& stream) {
  stream.next_out = reinterpret_cast<Bytef*>(text.data() + from);
  stream.avail_out = static_cast<uInt>(text.size() - from);
}

} // namespace

std::string to_gzip(std::string_view text) {
  auto stream = reading(text);
  const auto begun = deflateInit2(
    &stream, Z_BEST_SPEED, Z_DEFLATED, gzip_window_bits, 8, Z_DEFAULT_STRATEGY);
  TROUPE_ASSERT(begun == Z_OK);
  auto result = std::string(deflateBound(&stream, text.size()), '\0');
  write_into(result, 0, stream);
  const auto ended = deflate(&stream, Z_FINISH);
  TROUPE_ASSERT(ended == Z_STREAM_END);
  result.resize(stream.total_out);
  deflateEnd(&stream);
  return result;
}

gzip_stream::gzip_stream(unsigned level, std::optional<std::uint64_t> text_bytes)
    : stream_{std::make_unique<z_stream>()} {
  // zlib clears its tables for each stream. For a small text, that takes longer than the rest.
  auto window_bits = MAX_WBITS;
  while (window_bits > 10 && text_bytes
         && *text_bytes < std::uint64_t{1} << (window_bits - 1))
    --window_bits;
  const auto begun = deflateInit2(
    stream_.get(), static_cast<int>(level), Z_DEFLATED, window_bits + 16, window_bits - 7,
    Z_DEFAULT_STRATEGY);
  TROUPE_ASSERT(begun == Z_OK);
}

gzip_stream::~gzip_stream() { deflateEnd(stream_.get()); }

void gzip_stream::append(std::string_view part, bool last, std::string& result) {
  if (part.empty() && !last)
    return;
  stream_->next_in = reinterpret_cast<const Bytef*>(part.data());
  stream_->avail_in = static_cast<uInt>(part.size());
  do {
    const auto used = result.size();
    result.resize(used + stream_->avail_in / 2 + 4'096);
    write_into(result, used, *stream_);
    const auto outcome = deflate(stream_.get(), last ? Z_FINISH : Z_SYNC_FLUSH);
    TROUPE_ASSERT(outcome != Z_STREAM_ERROR);
    result.resize(result.size() - stream_->avail_out);
  } while (stream_->avail_out == 0);
}

expected<std::string> from_gzip(std::string_view packed, std::size_t bytes_max) {
  auto stream = reading(packed);
  const auto begun = inflateInit2(&stream, MAX_WBITS + 32); // 32 accepts both headers.
  TROUPE_ASSERT(begun == Z_OK);
  const auto guard = std::unique_ptr<z_stream, int (*)(z_stream*)>{&stream, inflateEnd};
  auto result = std::string{};
  for (auto size = std::size_t{0};;) {
    if (size == result.size())
      result.resize(std::min(bytes_max + 1, 2 * std::max(size, packed.size() + 1)));
    write_into(result, size, stream);
    const auto step = inflate(&stream, Z_NO_FLUSH);
    size = result.size() - stream.avail_out;
    if (size > bytes_max)
      return fail(
        ec::too_large,
        fmt::format(
          "the message grows past {} bytes when it is decompressed", bytes_max));
    if (step == Z_STREAM_END && stream.avail_in == 0) {
      result.resize(size);
      return result;
    }
    if (step == Z_STREAM_END)
      inflateReset(&stream); // Another member follows.
    else if (step != Z_OK)
      return fail(ec::malformed, "the message is not valid gzip or deflate");
  }
}

} // namespace troupe::router
