/// Decodes the body of an HTTP/1.1 message: finds its payload and its end.
/// The input may be cut anywhere. Chunks are checked as strictly as heads (head.hpp).
/// Extensions of chunks and trailers are dropped. Source: RFC 9112, sections 6 and 7.
#pragma once

#include "router/http/head.hpp"

#include <cstddef>
#include <cstdint>
#include <string_view>

namespace troupe::router {

class body_reader {
public:
  body_reader() = default;                          ///< Reads a message without a body.
  body_reader(body_kind kind, std::uint64_t bytes); ///< `bytes`: for `length`, else 0.
  explicit body_reader(const http_head& head) : body_reader{head.body, head.body_bytes} {}

  struct piece {
    std::string_view payload; ///< Decoded body bytes: a view into the input.
    std::size_t used = 0;     ///< Input bytes consumed, including chunk framing.
  };

  /// Decodes the next piece. Drop `used` bytes and repeat until `done`, `broken` or out of input.
  [[nodiscard]] piece next(std::string_view input);

  /// The body has ended. One of kind `until_close` never does.
  [[nodiscard]] bool done() const { return at_ == place::end; }

  /// The body violates the format.
  [[nodiscard]] bool broken() const { return at_ == place::broken; }

  /// Whether the body ends only when the connection closes.
  [[nodiscard]] bool until_close() const { return at_ == place::endless; }

private:
  enum class place : std::uint8_t {
    end,
    broken,
    endless,
    payload, // Without chunks.
    size_begin,
    size,
    blanks, // Only an extension may follow.
    extension,
    quoted,   // In an extension. Some parsers read a line break there as text.
    escaped,  // After a backslash in quotes.
    size_end, // Between carriage return and line feed; so are all `..._end`.
    chunk,
    after_chunk,
    chunk_end,
    line_begin, // The start of a trailer or of the last line.
    trailer,
    trailer_end,
    last_end,
  };

  piece take_payload(std::string_view input);
  [[nodiscard]] place after(char x);
  [[nodiscard]] place after_size(char x);
  [[nodiscard]] place after_digit(int digit);

  place at_ = place::end;
  std::uint64_t left_ = 0;    // Remaining bytes of the payload or the chunk.
  std::uint32_t dropped_ = 0; // Bytes of extensions and trailers.
};

} // namespace troupe::router
