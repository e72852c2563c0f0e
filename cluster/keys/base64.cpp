#include "cluster/keys/base64.hpp"

namespace troupe::cluster {

std::optional<std::string> from_base64url(std::string_view text) {
  constexpr auto alphabet = std::string_view{
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_"};
  auto result = std::string{};
  auto bits = 0U;
  auto count = 0U;
  for (const auto x : text) {
    const auto digit = alphabet.find(x);
    if (digit == alphabet.npos)
      return std::nullopt;
    bits = bits << 6U | static_cast<unsigned>(digit);
    count += 6;
    if (count >= 8) {
      count -= 8;
      result += static_cast<char>(bits >> count & 255U);
      bits &= (1U << count) - 1;
    }
  }
  return count < 6 && bits == 0 ? std::optional{result} : std::nullopt;
}

std::optional<std::string> from_any_base64(std::string_view text) {
  auto plain = std::string{};
  for (const auto x : text) {
    if (x == '+')
      plain += '-';
    else if (x == '/')
      plain += '_';
    else if (x != ' ' && x != '\t' && x != '\r' && x != '\n')
      plain += x;
  }
  while (plain.ends_with('='))
    plain.pop_back();
  return from_base64url(plain);
}

} // namespace troupe::cluster
