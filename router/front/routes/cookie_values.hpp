/// Reads a cookie as the most lenient server would, for checks that a client wants to evade.
#pragma once

#include "actors/base/text.hpp"
#include "router/http/characters.hpp"
#include "router/http/head.hpp"

#include <string_view>
#include <vector>

namespace troupe::router::front {

/// The values of all cookies with this name, in any case and without blanks and tabs around them.
[[nodiscard]] inline std::vector<std::string_view>
cookie_values(const request_head& x, std::string_view name) {
  const auto bare = [](std::string_view text) { return trimmed(text, " \t"); };
  auto result = std::vector<std::string_view>{};
  for (const auto& field : x.fields) {
    if (!equals_ignoring_case(field.name, "cookie"))
      continue;
    for (auto rest = field.value; !rest.empty();) {
      const auto item = take_item(rest, ';');
      const auto sign = item.find('=');
      if (
        sign != std::string_view::npos
        && equals_ignoring_case(bare(item.substr(0, sign)), name))
        result.push_back(bare(item.substr(sign + 1)));
    }
  }
  return result;
}

} // namespace troupe::router::front
