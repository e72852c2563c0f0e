/// Encodes and decodes the pages of the B+ tree that stores a Redis collection. A leaf is a series
/// of keys and values; an inner page is a series of children. A *row* is a storage record.
/// A page has no header, not even a count. So a change of one entry changes one stretch of bytes,
/// which the replication log records as a delta. No function reads outside of the page, whatever
/// its bytes are. docs/internals/formats/collections.md has the grammar.
#pragma once

#include "router/redis/values/packed_bytes.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

namespace troupe::router::redis {

inline constexpr std::size_t tree_page_bytes_max = 1024;

/// A longer key overflows to a row of its own. Its page keeps this many bytes, for comparisons.
inline constexpr std::size_t tree_key_bytes_in_page = 128;

/// A longer value has a row of its own. Its page keeps none of its bytes.
inline constexpr std::size_t tree_value_bytes_in_page = 400;

/// A key or a value.
struct tree_text {
  std::string_view start{}; ///< The bytes in the page: all, unless `row` is set.
  std::uint64_t size = 0;   ///< The full length.
  std::uint64_t row = 0;    ///< The number of the overflow row. 0: none.
};

inline void put_tree_text(std::string& out, const tree_text& x) {
  put_packed(out, x.start.size() << 1 | (x.row != 0 ? 1U : 0U));
  out += x.start;
  if (x.row != 0) {
    put_packed(out, x.size);
    put_packed(out, x.row);
  }
}

/// An entry of an inner page.
struct tree_child {
  /// Separator: the child's keys are >= this key, and earlier keys are less. Empty in entry 0.
  tree_text bound{};
  std::uint64_t row = 0;   ///< The number of the row with the child page.
  std::uint64_t count = 0; ///< The number of the entries in the leaves below.
};

inline void put_tree_child(std::string& out, const tree_child& x) {
  put_tree_text(out, x.bound);
  put_packed(out, x.row);
  put_packed(out, x.count);
}

/// A cursor at byte offset `at`. `number` (a varint), `text` and `child` each read and advance.
/// They are always inlined, so that a loop over a page keeps the cursor in a register.
class tree_page_reader {
public:
  explicit tree_page_reader(std::string_view page, std::size_t at = 0)
      : page_{page}, at_{at} {}

  [[nodiscard]] bool at_end() const { return at_ >= page_.size(); }
  [[nodiscard]] std::size_t at() const { return at_; }

  [[gnu::always_inline]] std::uint64_t number() {
    if (!at_end() && static_cast<std::uint8_t>(page_[at_]) < 0x80)
      return static_cast<std::uint8_t>(page_[at_++]);
    const auto [result, end] = long_number(page_, at_);
    at_ = end;
    return result;
  }

  [[gnu::always_inline]] tree_text text() {
    const auto mark = number();
    const auto size = std::min<std::size_t>(mark >> 1, page_.size() - at_);
    auto result = tree_text{{page_.data() + at_, size}, size};
    at_ += size;
    if ((mark & 1) != 0) {
      result.size = number();
      result.row = number();
    }
    return result;
  }

  [[gnu::always_inline]] tree_child child() {
    auto result = tree_child{text()};
    result.row = number();
    result.count = number();
    return result;
  }

  /// Skips an entry. Returns how many entries of leaves it stands for.
  [[gnu::always_inline]] std::uint64_t skip(bool is_leaf) {
    if (!is_leaf)
      return child().count;
    text();
    text();
    return 1;
  }

private:
  /// Returns the number and the offset behind it.
  [[gnu::noinline]] static std::pair<std::uint64_t, std::size_t>
  long_number(std::string_view page, std::size_t at) {
    auto result = std::uint64_t{0};
    for (auto shift = 0U; shift < 64 && at < page.size(); shift += 7) {
      const auto byte = static_cast<std::uint8_t>(page[at++]);
      result |= std::uint64_t{byte & 0x7fU} << shift;
      if (byte < 0x80)
        break;
    }
    return {result, at};
  }

  std::string_view page_;
  std::size_t at_;
};

} // namespace troupe::router::redis
