#include "router/join/token_line.hpp"

#include <algorithm>
#include <cctype>

#include <fmt/format.h>

namespace troupe::router {

std::string as_shell_word(std::string_view text) {
  const auto is_plain = [](char x) {
    return std::isalnum(static_cast<unsigned char>(x)) != 0
           || std::string_view{"/:._-+@"}.find(x) != std::string_view::npos;
  };
  if (!text.empty() && std::ranges::all_of(text, is_plain))
    return std::string{text};
  auto result = std::string{"'"};
  for (const auto x : text)
    result += x == '\'' ? std::string{"'\\''"} : std::string(1, x);
  return result + "'";
}

std::string
token_line(std::string_view program, std::string_view token, std::string_view address) {
  return fmt::format(
    "echo {} | {} join {}", as_shell_word(token), program, as_shell_word(address));
}

} // namespace troupe::router
