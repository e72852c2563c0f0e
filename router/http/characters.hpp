/// Checks texts against the character sets of HTTP. Source: RFC 9110, section 5.6; RFC 3986.
#pragma once

#include <algorithm>
#include <string_view>

namespace troupe::router {

/// A method or the name of a field: letters, digits and some marks. Not empty.
[[nodiscard]] bool is_token(std::string_view text);

/// The value of a field: everything except control characters. May be empty.
[[nodiscard]] bool is_text(std::string_view text);

/// A request target: all except blanks, `#` and control characters. Bytes above 127 are allowed,
/// because clients send paths in UTF-8. Not empty.
[[nodiscard]] bool is_target(std::string_view text);

/// A host, with a port or not. May be empty.
[[nodiscard]] bool is_host(std::string_view text);

/// Removes the first item of a list and its separator from `rest`, and returns the item.
inline std::string_view take_item(std::string_view& rest, char separator) {
  const auto result = rest.substr(0, rest.find(separator));
  rest.remove_prefix(std::min(rest.size(), result.size() + 1));
  return result;
}

} // namespace troupe::router
