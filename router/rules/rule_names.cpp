#include "router/rules/rule_names.hpp"

#include "actors/base/text.hpp"
#include "registry/entries.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include <fmt/format.h>

namespace troupe::router {

namespace {

/// @pre `bytes` is one character in UTF-8.
std::uint32_t code_point_of(std::string_view bytes) {
  const auto first = static_cast<unsigned char>(bytes.front());
  std::uint32_t result = bytes.size() == 1 ? first : first & (0x7FU >> bytes.size());
  for (const auto x : bytes.substr(1))
    result = result << 6U | (static_cast<unsigned char>(x) & 0x3FU);
  return result;
}

bool is_foreign_sign(std::uint32_t x) {
  const auto between
    = [x](std::uint32_t low, std::uint32_t high) { return x >= low && x <= high; };
  return x < ' ' || between(0x7F, 0xA0) || x == 0xAB || x == 0xAD || x == 0xB4
         || x == 0xBB || x == 0x60C                // The Arabic comma.
         || between(0x2000, 0x206F) || x == 0x2212 // Blanks, dashes and quotes.
         || between(0x3000, 0x3002) || between(0x3008, 0x301F) // Those of Chinese.
         || between(0xFE50, 0xFE6F) || x == 0xFEFF
         || between(0xFF01, 0xFF65); // The wide forms of ASCII.
}

/// @param signs Those that are allowed beside letters and digits.
name_mistake
spelling_mistake(std::string_view text, std::string_view what, std::string_view signs) {
  if (auto found = punctuation_mistake(text))
    return found;
  const auto* const wrong = std::ranges::find_if(text, [signs](char x) {
    return !is_alnum(x) && signs.find(x) == std::string_view::npos;
  });
  if (!text.empty() && wrong == text.end())
    return std::nullopt;
  const auto why = text.empty() ? std::string{"it is empty"}
                   : text.find_first_of(",;|") != std::string_view::npos
                     ? std::string{"it is a list; write each name by itself"}
                   : *wrong == ' '
                     ? std::string{"it has a blank; remove it"}
                     : fmt::format("use letters of ASCII, digits and {}", signs);
  return fmt::format("'{}' cannot be {}: {}", text, what, why);
}

} // namespace

name_mistake punctuation_mistake(std::string_view text) {
  for (auto rest = text; !rest.empty();) {
    const auto size = utf8_size(rest);
    if (size == 0)
      return "a name is not UTF-8";
    if (const auto x = code_point_of(rest.substr(0, size)); is_foreign_sign(x))
      return fmt::format(
        "'{}' has the character U+{:04X}; remove it, or write the sign of ASCII, such as "
        "the comma ',' or the quote '\"'",
        text, x);
    rest.remove_prefix(size);
  }
  for (const auto quote : {'\'', '`'})
    if (text.starts_with(quote) || text.ends_with(quote))
      return fmt::format(
        "the quotes of {} would be a part of the text; remove them", text);
  return std::nullopt;
}

name_mistake service_mistake(std::string_view text) {
  if (auto found = spelling_mistake(text, "a service", "._-+/:*"))
    return found;
  const auto parsed = registry::parse_service_name(std::string{text});
  if (
    !parsed || to_string(*parsed) != text || parsed->interface_name.starts_with('.')
    || parsed->interface_name.ends_with('.'))
    return fmt::format(
      "'{}' cannot be a service: write shop.Cart, or group/shop.Cart:version", text);
  return std::nullopt;
}

name_mistake method_mistake(std::string_view text) {
  return spelling_mistake(text, "a method", "._-*");
}

name_mistake field_mistake(std::string_view text) {
  return spelling_mistake(text, "a field of a request", "_");
}

name_mistake node_mistake(std::string_view text) {
  return spelling_mistake(text, "a node", "._-*:[]");
}

name_mistake host_mistake(std::string_view text) {
  return spelling_mistake(text, "a host", "._-*:%");
}

name_mistake word_mistake(std::string_view text, std::string_view what) {
  if (auto found = punctuation_mistake(text))
    return found;
  if (text.empty() || text.find_first_of(" ,;|=*<>\"") != std::string_view::npos)
    return fmt::format(
      "'{}' cannot be {}: write one name, without blanks and without , ; | = * < >", text,
      what);
  return std::nullopt;
}

} // namespace troupe::router
