/// The bytes of a hash that is stored in one row: names and values in turn, each behind its
/// length, in the order of their creation.
///
/// There is no header, not even a count. So a change of one field changes one stretch of the
/// bytes, which is what a patch logs (`storage/model/patch.hpp`).
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::router::redis {

/// Each command walks through the fields, so their number is limited as well as their size.
inline constexpr std::size_t small_hash_fields_max = 128;

/// A length has two bytes at most.
inline constexpr std::size_t small_hash_bytes_limit = 0x7fff;

struct hash_field {
  std::string_view name;
  std::string_view value;
};

/// Reads the fields in order. Never reads outside of the bytes, whatever they are.
class small_hash_reader {
public:
  explicit small_hash_reader(std::string_view bytes) : rest_{bytes} {}

  [[nodiscard]] bool at_end() const { return rest_.empty(); }
  [[nodiscard]] std::size_t rest_bytes() const { return rest_.size(); }

  [[nodiscard]] hash_field next() {
    const auto name = text();
    return {name, text()};
  }

private:
  std::size_t byte() {
    if (rest_.empty())
      return 0;
    const auto result = static_cast<std::uint8_t>(rest_.front());
    rest_.remove_prefix(1);
    return result;
  }

  std::string_view text() {
    auto size = byte();
    if (size >= 0x80)
      size = (size & 0x7f) << 8 | byte();
    const auto result = std::string_view{rest_.data(), std::min(size, rest_.size())};
    rest_.remove_prefix(result.size());
    return result;
  }

  std::string_view rest_;
};

/// Where a field is in the bytes, or would be added.
struct field_place {
  std::size_t at = 0;
  std::size_t size
    = 0; ///< Covers name, value and their lengths. 0: there is no such field.
  std::size_t index = 0; ///< So many fields are before it.
  std::optional<std::string_view> value{};
};

[[nodiscard]] field_place find_field(std::string_view bytes, std::string_view name);
[[nodiscard]] std::size_t count_fields(std::string_view bytes);

/// Returns how many bytes the field takes.
[[nodiscard]] std::size_t stored_size_of(const hash_field& x);

/// Adds or replaces a field.
/// @pre `place` is that of its name, and it is not longer than `small_hash_bytes_limit`.
void put_field(std::string& bytes, const field_place& place, const hash_field& x);

} // namespace troupe::router::redis
