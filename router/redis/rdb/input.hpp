/// Reads the numbers and strings of RDB, Redis' snapshot format, from untrusted bytes.
/// Allocates only for bytes that have arrived, and only up to the limits, whatever lengths the
/// input claims. After the first error all results are 0 or empty, so loops must test `is_good`.
/// Source: Redis 7.4, rdb.c and lzf_d.c.
#pragma once

#include "actors/base/error.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <limits>
#include <string>
#include <string_view>
#include <utility>

namespace troupe::router::redis {

/// Returns the next bytes, which stay valid until the next call. Empty at the end.
using byte_source = std::function<std::string_view()>;

struct rdb_limits {
  /// The size of a key, a string, or an element.
  std::size_t text_bytes_max = std::size_t{6} << 20;
  /// The size of a ziplist, listpack or the like, which is read as a whole.
  std::size_t packed_bytes_max = std::size_t{256} << 20;
  /// The unpacked size of all compressed strings together. A few bytes can stand for many.
  std::uint64_t unpacked_bytes_max = std::numeric_limits<std::uint64_t>::max();
  /// The number of a stream's groups, and of the consumers and the pending entries of one group.
  std::size_t group_size_max = 10'000'000;
};

/// Returns a name for messages: in quotes, with escapes as in redis-cli, and cut if it is long.
[[nodiscard]] std::string quoted_name(std::string_view x);

class rdb_input {
public:
  rdb_input(byte_source from, const rdb_limits& limits)
      : source_{std::move(from)}, limits_{limits} {}
  rdb_input(std::string_view all, const rdb_limits& limits)
      : limits_{limits}, chunk_{all} {}

  [[nodiscard]] const rdb_limits& limits() const { return limits_; }
  [[nodiscard]] std::uint64_t offset() const { return before_chunk_ + used_; }
  /// The checksum of the bytes before `offset`.
  [[nodiscard]] std::uint64_t checksum() const;

  [[nodiscard]] bool is_good() const { return !failure_; }
  /// ec::malformed with the offset, or the reason of `stop`.
  [[nodiscard]] const error& failure() const { return failure_; }

  /// Reports damage at the present offset. Only the first error counts.
  void damaged(std::string_view what);
  void stop(error why); ///< Fails with `why`, unless there is an earlier error.

  /// Why troupe cannot store the present value, although it is intact. Empty if it can. Reading
  /// goes on, so that the next value is found.
  [[nodiscard]] const std::string& refusal() const { return refusal_; }
  void refuse(std::string why); ///< Sets `refusal`, unless there is one.
  void forget_refusal() { refusal_.clear(); }

  [[nodiscard]] bool at_end() { return !has_bytes(); }
  std::uint8_t byte();
  std::uint64_t little_endian(unsigned size); ///< Reads an integer of `size` bytes.
  std::uint64_t big_endian(unsigned size);
  std::uint64_t length() { return length(byte()); } ///< Reads RDB's varint.

  /// Appends `size` bytes to `out`, or skips them if it is null.
  void take(std::uint64_t size, std::string* out);

  /// Reads a string in any encoding into `buffer`. One above `bytes_max` is skipped and refused.
  std::string_view text(std::string& buffer, std::size_t bytes_max);
  std::string_view text(std::string& buffer) {
    return text(buffer, limits_.text_bytes_max);
  }
  void skip_text();

private:
  [[nodiscard]] bool has_bytes();
  /// Like `has_bytes`, but the end of the input is damage.
  [[nodiscard]] bool expect_bytes();
  std::uint64_t length(std::uint8_t first);
  void refuse_size(std::uint64_t size, std::size_t bytes_max);
  void read_compressed(std::string& out, std::size_t bytes_max);

  byte_source source_;
  rdb_limits limits_;
  std::string_view chunk_;
  std::size_t used_ = 0; // The read bytes of `chunk_`.
  std::uint64_t before_chunk_ = 0;
  std::uint64_t checksum_ = 0; // Covers the bytes before `chunk_`.
  error failure_;
  std::string refusal_;
};

} // namespace troupe::router::redis
