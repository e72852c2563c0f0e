/// Zero-copy views of an encoded Raft log record and its *effects* (puts and deletes of stored
/// rows). A view is valid as long as its record. `record::payload` returns owning copies instead.
#pragma once

#include "storage/model/record.hpp"

#include <cstddef>
#include <cstdint>
#include <iterator>
#include <optional>
#include <string_view>

namespace troupe::storage {

class byte_reader;

/// An `effect` whose key and bytes are stored elsewhere.
struct effect_view {
  effect_view() = default;
  effect_view(const effect& x);

  std::string_view key;
  storage::space space = storage::space::keys; ///< The key's namespace.
  bool has_value = false; ///< False deletes the row. The fields below are empty then.
  std::uint8_t type = 0;  ///< The kind of value.
  std::uint64_t version = 0;
  std::uint64_t expire_at_ms = 0; ///< Unix time; 0 is never.
  std::string_view bytes;
  std::optional<row_patch> patch; ///< If set, `bytes` replace only the value's middle.

  [[nodiscard]] effect copy() const;
};

[[nodiscard]] inline effect_view view_of(const effect& x) { return x; }

// The second byte of an encoded effect.
inline constexpr auto effect_deletes = std::uint8_t{0};
inline constexpr auto effect_puts = std::uint8_t{1};
inline constexpr auto effect_patches = std::uint8_t{2};

inline constexpr auto effect_bytes_min = std::size_t{6};

/// Reads the next effect. Returns false on values that no encoder writes.
[[nodiscard]] bool read_effect(byte_reader& in, effect_view& out);

/// The encoded effects of a write. An element is valid until its iterator moves on, and its
/// key and bytes as long as the record.
class effect_views {
public:
  class iterator {
  public:
    using value_type = effect_view;
    using difference_type = std::ptrdiff_t;

    iterator() = default;
    iterator(byte_view bytes, std::size_t count) : rest_{bytes}, left_{count} { read(); }

    const effect_view& operator*() const { return now_; }
    const effect_view* operator->() const { return &now_; }
    iterator& operator++() {
      --left_;
      read();
      return *this;
    }
    void operator++(int) { ++*this; }
    bool operator==(std::default_sentinel_t) const { return left_ == 0; }

  private:
    void read();

    byte_view rest_;
    std::size_t left_ = 0;
    effect_view now_;
  };

  effect_views() = default;
  effect_views(byte_view bytes, std::size_t count) : bytes_{bytes}, count_{count} {}

  [[nodiscard]] iterator begin() const { return {bytes_, count_}; }
  [[nodiscard]] static std::default_sentinel_t end() { return {}; }
  [[nodiscard]] std::size_t size() const { return count_; }
  [[nodiscard]] bool empty() const { return count_ == 0; }

  /// Whether the bytes are exactly `size()` valid effects.
  [[nodiscard]] bool are_valid() const;

private:
  byte_view bytes_;
  std::size_t count_ = 0;
};

/// A view of a `write_record`: the effects of a client's write, and its reply.
struct write_view {
  request_id request;
  std::uint64_t answered_below = 0; ///< The client has the replies to lower numbers.
  slot in;                          ///< The hash slot of all changed rows.
  std::string_view reply;
  effect_views effects;

  [[nodiscard]] write_record copy() const;
};

/// Parses a write after its record header, without checking the effects. None if it is malformed.
[[nodiscard]] std::optional<write_view> read_write_body(byte_view body);

/// Returns a view of the write in `x`; none if the record is of another kind.
[[nodiscard]] inline std::optional<write_view> write_in(const record& x) {
  if (!x.is_write())
    return std::nullopt;
  return read_write_body(x.bytes.subspan(record_header_bytes));
}

/// Calls `visit(slot, effect_view)` for each effect of a write or a slot migration, in order.
template <class Visit>
void for_each_change(const record& x, const Visit& visit) {
  if (const auto write = write_in(x)) {
    for (const auto& e : write->effects)
      visit(write->in, e);
  } else if (const auto* move = x.get_if<slot_move_record>()) {
    for (const auto& [in, effects] : move->data.rows)
      for (const auto& e : effects)
        visit(in, view_of(e));
  }
}

} // namespace troupe::storage
