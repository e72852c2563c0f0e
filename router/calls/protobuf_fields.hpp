/// Reads and writes the fields of serialized Protobuf messages, without knowing their types.
/// Source: protobuf.dev/programming-guides/encoding.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::router {

/// The lowest three bits of a field's tag. Groups, which have two more, are not supported.
enum class wire_type : std::uint8_t { varint = 0, fixed_64 = 1, sized = 2, fixed_32 = 5 };

[[nodiscard]] constexpr std::uint64_t field_tag(std::uint64_t number, wire_type type) {
  return number << 3U | static_cast<std::uint64_t>(type);
}

[[nodiscard]] constexpr wire_type wire_type_in(std::uint64_t tag) {
  return static_cast<wire_type>(tag & 7U);
}

inline void append_varint(std::string& out, std::uint64_t x) {
  for (; x >= 0x80; x >>= 7U)
    out += static_cast<char>(x | 0x80U);
  out += static_cast<char>(x);
}

/// Removes a varint from the start of `from`. Returns nothing if there is none.
[[nodiscard]] inline std::optional<std::uint64_t> take_varint(std::string_view& from) {
  auto result = std::uint64_t{0};
  for (auto shift = 0U; shift < 64 && !from.empty(); shift += 7) {
    const auto byte = static_cast<std::uint8_t>(from.front());
    from.remove_prefix(1);
    result |= std::uint64_t{byte & 0x7fU} << shift;
    if (byte < 0x80)
      return result;
  }
  return std::nullopt;
}

/// Removes the value that follows a tag, and returns its bytes, without the size of a `sized` one.
[[nodiscard]] inline std::optional<std::string_view>
take_field_value(std::string_view& from, wire_type type) {
  const auto all = from;
  auto size = std::size_t{0};
  if (type == wire_type::fixed_64)
    size = 8;
  else if (type == wire_type::fixed_32)
    size = 4;
  else if (const auto number = take_varint(from); number && type == wire_type::varint)
    return all.substr(0, all.size() - from.size());
  else if (number && type == wire_type::sized)
    size = *number;
  else
    return std::nullopt;
  if (size > from.size())
    return std::nullopt;
  const auto result = from.substr(0, size);
  from.remove_prefix(size);
  return result;
}

} // namespace troupe::router
