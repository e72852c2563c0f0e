#include "router/join/token_line.hpp"

#include "actors/base/containers.hpp"
#include "actors/base/text.hpp"

#include <algorithm>

#include <fmt/format.h>

namespace troupe::router {

std::string as_shell_word(std::string_view text) {
  const auto is_plain
    = [](char x) { return is_alnum(x) || has_element(std::string_view{"/:._-+@"}, x); };
  if (!text.empty() && std::ranges::all_of(text, is_plain))
    return std::string{text};
  return "'" + replace_all(text, "'", "'\\''") + "'";
}

std::string
token_line(std::string_view program, std::string_view token, std::string_view address) {
  return fmt::format(
    "echo {} | {} join {}", as_shell_word(token), program, as_shell_word(address));
}

} // namespace troupe::router
