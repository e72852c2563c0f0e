/// Reads and writes Redis' compact encodings of small collections, for RDB files and DUMP payloads.
/// Source: Redis 7.4, ziplist.c, listpack.c, intset.c and zipmap.c.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::router::redis {

enum class packing : std::uint8_t { ziplist, listpack, intset, zipmap };

/// A buffer for the digits of an element that is stored as an integer.
using integer_digits = std::array<char, 20>;

/// Reads the elements of an untrusted container from its beginning. Allocates nothing.
class container_reader {
public:
  /// `bytes` must outlive this object.
  container_reader(packing form, std::string_view bytes);

  /// Whether the container was intact so far. At the end, this includes its count.
  [[nodiscard]] bool is_good() const {
    return is_good_ && (!rest_.empty() || !count_ || *count_ == read_count_);
  }
  [[nodiscard]] bool at_end() const { return !is_good_ || rest_.empty(); }

  /// Returns the next element, in the container or in `digits`. Reading past the end is an error.
  std::string_view next(integer_digits& digits);

  /// Returns the next element, which must be an integer. After an error, `is_good` is false.
  std::int64_t next_integer();

private:
  struct element {
    std::string_view text{};
    std::optional<std::int64_t> number{};
  };

  void read_header(std::size_t size);
  std::string_view take(std::uint64_t size);
  std::uint64_t unsigned_of(unsigned size);
  std::int64_t signed_of(unsigned size);
  element read();
  element read_ziplist();
  element read_listpack();
  element read_zipmap();

  packing form_;
  std::string_view rest_; // Without the end mark.
  bool is_good_ = true;
  std::optional<std::uint64_t> count_; // None if the header has no room for it.
  std::uint64_t read_count_ = 0;
  unsigned width_ = 0; // The bytes of each integer of an intset.
};

class listpack_writer {
public:
  void add(std::string_view x);
  void add(std::int64_t x);

  [[nodiscard]] std::size_t bytes() const { return elements_.size(); }
  void append(const listpack_writer& other); ///< Adds all elements of `other`.

  /// Returns the listpack with its header and its end mark.
  [[nodiscard]] std::string finish() const;

private:
  void end_element(std::size_t begin);

  std::string elements_;
  std::size_t count_ = 0;
};

} // namespace troupe::router::redis
