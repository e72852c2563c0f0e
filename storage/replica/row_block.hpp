/// One version of a row in one piece of memory: header, key and bytes.
#pragma once

#include "storage/model/evaluator.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>

namespace troupe::storage {

/// Never changes, so any thread may read it. A block can also say that a row does not exist.
class row_block {
public:
  struct deleter {
    void operator()(row_block* x) const { ::operator delete(x); }
  };
  using pointer = std::unique_ptr<row_block, deleter>;

  /// The bytes of the row are the `pieces`, one after another; `value.bytes` is ignored.
  [[nodiscard]] static pointer make(
    slot_space in, std::string_view key, lsn at, const row_ref& value,
    const std::array<std::string_view, 3>& pieces);

  [[nodiscard]] static pointer
  make(slot_space in, std::string_view key, lsn at, const std::optional<row_ref>& value);

  /// The record that has written the row, or a later one as of which the store had it.
  [[nodiscard]] lsn at() const { return at_; }
  [[nodiscard]] slot_space in() const { return in_; }
  [[nodiscard]] std::string_view key() const { return {tail(), key_size_}; }

  [[nodiscard]] std::optional<row_ref> value() const {
    if (!exists_)
      return std::nullopt;
    return row_ref{type_, version_, expire_at_ms_, {tail() + key_size_, value_size_}};
  }

  [[nodiscard]] std::size_t size_bytes() const {
    return sizeof(row_block) + key_size_ + value_size_;
  }

private:
  row_block() = default;

  [[nodiscard]] const char* tail() const {
    return reinterpret_cast<const char*>(this + 1);
  }

  lsn at_;
  std::uint64_t version_ = 0;
  std::uint64_t expire_at_ms_ = 0;
  std::uint32_t key_size_ = 0;
  std::uint32_t value_size_ = 0;
  slot_space in_;
  std::uint8_t type_ = 0;
  bool exists_ = true;
};

} // namespace troupe::storage
