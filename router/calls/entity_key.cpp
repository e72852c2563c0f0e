#include "router/calls/entity_key.hpp"

#include "actors/base/text.hpp"

#include <cstddef>
#include <optional>

namespace troupe::router {

namespace {

enum class wire_type : std::uint8_t { number = 0, fixed_64 = 1, text = 2, fixed_32 = 5 };

std::optional<std::uint64_t> take_number(std::string_view& from) {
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

/// Removes the value of a field, and returns it if it is a text.
std::optional<std::string_view> take_value(std::string_view& from, wire_type type) {
  auto size = std::size_t{0};
  if (type == wire_type::number)
    return take_number(from) ? std::optional{std::string_view{}} : std::nullopt;
  if (type == wire_type::fixed_64)
    size = 8;
  else if (type == wire_type::fixed_32)
    size = 4;
  else if (const auto given = take_number(from); type == wire_type::text && given)
    size = *given;
  else
    return std::nullopt;
  if (size > from.size())
    return std::nullopt;
  const auto result = from.substr(0, size);
  from.remove_prefix(size);
  return type == wire_type::text ? result : std::string_view{};
}

} // namespace

std::string_view entity_key(std::string_view message, std::uint32_t field) {
  auto result = std::string_view{};
  while (!message.empty()) {
    const auto tag = take_number(message);
    if (!tag)
      return {};
    const auto value = take_value(message, static_cast<wire_type>(*tag & 7U));
    if (!value)
      return {};
    if (*tag == (std::uint64_t{field} << 3 | 2U))
      result = *value; // The last one counts.
  }
  return result;
}

} // namespace troupe::router
