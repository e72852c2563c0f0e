/// Compresses and decompresses HTTP and gRPC bodies with zlib and ISA-L. Source: RFC 1952.
#pragma once

#include "actors/base/error.hpp"
#include "actors/base/noncopyable.hpp"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::router {

/// Compresses `text` in one step. Prefers speed to size.
/// @pre `text` has less than 2 GiB.
[[nodiscard]] std::string to_gzip(std::string_view text);

/// Decompresses gzip, and zlib's format (RFC 1950), which HTTP and gRPC call `deflate`.
/// Fails with ec::malformed, or with ec::too_large as soon as the result passes `bytes_max`.
/// @pre Both sizes are below 2 GiB.
[[nodiscard]] expected<std::string>
from_gzip(std::string_view packed, std::size_t bytes_max);

/// Compresses a text that arrives in parts. Needs up to 270 KiB.
class gzip_stream : public noncopyable {
public:
  /// `level` is from 1 to 9. `text_bytes` is the total size, if known: it makes small texts
  /// cheaper from level 5 on.
  [[nodiscard]] static std::unique_ptr<gzip_stream>
  make(unsigned level, std::optional<std::uint64_t> text_bytes);

  virtual ~gzip_stream() = default;

  /// Compresses `part`, and appends to `result` enough for a reader to decode all parts so far.
  /// @pre `part` has less than 2 GiB, and no former one was the last.
  void append(std::string_view part, bool last, std::string& result) {
    if (!part.empty() || last)
      compress(part, last, result);
  }

private:
  virtual void compress(std::string_view part, bool last, std::string& result) = 0;
};

} // namespace troupe::router
