#include "actors/net/tidy_pem.hpp"

namespace troupe::actors {

std::string tidy_pem(std::string_view text) {
  constexpr auto order_mark = std::string_view{"\xEF\xBB\xBF"};
  constexpr auto begin = std::string_view{"-----BEGIN "};
  auto result = std::string{};
  for (auto rest = text; !rest.empty();) {
    const auto is_line_start = result.empty() || result.back() == '\n';
    if (rest.starts_with(order_mark)) {
      rest.remove_prefix(order_mark.size());
      continue;
    }
    if (rest.starts_with(begin) && result.ends_with("-----"))
      result += '\n';
    if (
      !rest.starts_with("\r\n")
      && !(is_line_start && (rest[0] == ' ' || rest[0] == '\t')))
      result += rest[0] == '\r' ? '\n' : rest[0];
    rest.remove_prefix(1);
  }
  return result + '\n';
}

} // namespace troupe::actors
