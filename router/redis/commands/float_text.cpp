#include "router/redis/commands/float_text.hpp"

#include "actors/base/text.hpp"

#include <cerrno>
#include <cmath>
#include <cstddef>
#include <cstdio>
#include <cstdlib>

namespace troupe::router::redis {

std::optional<long double> parse_float(std::string_view text) {
  constexpr auto text_bytes_max = std::size_t{5} * 1'024;
  if (text.empty() || text.size() >= text_bytes_max || is_space(text.front()))
    return std::nullopt;
  const auto copy = std::string{text}; // strtold needs a zero at the end.
  char* end = nullptr;
  errno = 0;
  const auto result = std::strtold(copy.c_str(), &end);
  const auto out_of_range = errno == ERANGE && (std::isinf(result) || result == 0);
  if (end != copy.c_str() + copy.size() || out_of_range || std::isnan(result))
    return std::nullopt;
  return result;
}

std::string to_float_text(long double x) {
  const auto size = std::snprintf(nullptr, 0, "%.17Lf", x);
  auto result = std::string(static_cast<std::size_t>(size), '\0');
  std::snprintf(result.data(), result.size() + 1, "%.17Lf", x);
  result.erase(result.find_last_not_of('0') + 1);
  if (result.back() == '.')
    result.pop_back();
  return result == "-0" ? "0" : result;
}

} // namespace troupe::router::redis
