#include "router/http/gzip.hpp"

#include "actors/base/assert.hpp"

#include <algorithm>
#include <array>

#include <fmt/format.h>
#include <isa-l/igzip_lib.h>
#include <zlib.h>

namespace troupe::router {

namespace {

constexpr auto gzip_header = 16; // zlib takes it as an addition to the window's bits.

// The streams of both libraries have the same names for their buffers.
template <class Stream>
void read_from(std::string_view text, Stream& stream) {
  // ISA-L's field lacks const, but it only reads.
  // NOLINTNEXTLINE(cppcoreguidelines-pro-type-const-cast)
  stream.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(text.data()));
  stream.avail_in = static_cast<uInt>(text.size());
}

template <class Stream>
void write_into(std::string& text, std::size_t from, Stream& stream) {
  stream.next_out = reinterpret_cast<Bytef*>(text.data() + from);
  stream.avail_out = static_cast<uInt>(text.size() - from);
}

/// Calls `step` until it leaves room in the output, which means that it has written everything.
template <class Stream, class Step>
void drain(std::string_view part, Stream& stream, std::string& result, Step step) {
  read_from(part, stream);
  do {
    const auto used = result.size();
    result.resize(used + stream.avail_in / 2 + 4'096);
    write_into(result, used, stream);
    const auto is_ok = step();
    TROUPE_ASSERT(is_ok);
    result.resize(result.size() - stream.avail_out);
  } while (stream.avail_out == 0);
}

class zlib_stream final : public gzip_stream {
public:
  zlib_stream(unsigned level, std::optional<std::uint64_t> text_bytes) {
    // zlib clears its tables for each stream. For a small text, that takes longer than the rest.
    auto window_bits = MAX_WBITS;
    while (window_bits > 10 && text_bytes
           && *text_bytes < std::uint64_t{1} << (window_bits - 1))
      --window_bits;
    const auto begun = deflateInit2(
      &stream_, static_cast<int>(level), Z_DEFLATED, window_bits + gzip_header,
      window_bits - 7, Z_DEFAULT_STRATEGY);
    TROUPE_ASSERT(begun == Z_OK);
  }

  ~zlib_stream() override { deflateEnd(&stream_); }

private:
  void compress(std::string_view part, bool last, std::string& result) override {
    drain(part, stream_, result, [&] {
      return deflate(&stream_, last ? Z_FINISH : Z_SYNC_FLUSH) != Z_STREAM_ERROR;
    });
  }

  z_stream stream_{};
};

class isal_stream final : public gzip_stream {
public:
  explicit isal_stream(unsigned level) {
    isal_deflate_init(&stream_);
    stream_.level = level;
    stream_.level_buf = tables_.data();
    stream_.level_buf_size = sizeof tables_;
    stream_.gzip_flag = IGZIP_GZIP;
  }

private:
  void compress(std::string_view part, bool last, std::string& result) override {
    stream_.end_of_stream = last ? 1 : 0;
    stream_.flush = last ? NO_FLUSH : SYNC_FLUSH;
    drain(part, stream_, result, [&] { return isal_deflate(&stream_) == COMP_OK; });
  }

  // Not zeroed: both are large, and ISA-L initializes what it reads.
  isal_zstream stream_;
  alignas(
    std::max_align_t) std::array<std::uint8_t, std::size_t{ISAL_DEF_LVL3_SMALL}> tables_;
};

} // namespace

std::string to_gzip(std::string_view text) {
  // Uses zlib, so that all nodes produce the same bytes. ISA-L's output depends on the processor.
  auto result = std::string{};
  zlib_stream{Z_BEST_SPEED, std::nullopt}.append(text, true, result);
  return result;
}

std::unique_ptr<gzip_stream>
gzip_stream::make(unsigned level, std::optional<std::uint64_t> text_bytes) {
  if (level > 4)
    return std::make_unique<zlib_stream>(level, text_bytes);
  // For HTML, CSS, scripts and JSON, ISA-L's level 2 gives the sizes of zlib's level 1. Its highest
  // level comes closest to zlib's level 4; docs/reference/measurements.md has the sizes.
  return std::make_unique<isal_stream>(level == 4 ? 3 : 2);
}

expected<std::string> from_gzip(std::string_view packed, std::size_t bytes_max) {
  auto stream = z_stream{};
  read_from(packed, stream);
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
