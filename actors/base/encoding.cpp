#include "actors/base/encoding.hpp"

#include "actors/base/text.hpp"

#include <algorithm>

#include <absl/strings/escaping.h>

namespace troupe {

namespace {

bool starts_with_percent_code(std::string_view x) {
  return x.size() >= 3 && x[0] == '%' && hex_digit(x[1]) >= 0 && hex_digit(x[2]) >= 0;
}

} // namespace

std::string to_hex(std::string_view bytes) {
  return absl::BytesToHexString({bytes.data(), bytes.size()});
}

std::optional<std::string> from_hex(std::string_view text) {
  if (text.size() % 2 != 0 || std::ranges::any_of(text, [](char x) {
        return hex_digit(x) < 0;
      }))
    return std::nullopt;
  return absl::HexStringToBytes({text.data(), text.size()});
}

std::string to_base64(std::string_view bytes) {
  return absl::Base64Escape({bytes.data(), bytes.size()});
}

std::string to_base64url(std::string_view bytes) {
  return absl::WebSafeBase64Escape({bytes.data(), bytes.size()});
}

// Abseil also accepts blanks, padding and unused bits that are set.
std::optional<std::string> from_base64url(std::string_view text) {
  auto result = std::string{};
  if (
    !absl::WebSafeBase64Unescape({text.data(), text.size()}, &result)
    || to_base64url(result) != text)
    return std::nullopt;
  return result;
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

std::string percent_encode(std::string_view bytes, std::string_view kept) {
  constexpr auto digits = std::string_view{"0123456789ABCDEF"};
  auto result = std::string{};
  for (const auto x : bytes) {
    if (is_alnum(x) || kept.find(x) != std::string_view::npos)
      result += x;
    else
      result.append({'%', digits[x >> 4 & 15], digits[x & 15]});
  }
  return result;
}

std::optional<std::string> percent_decode(std::string_view text) {
  for (auto at = text.find('%'); at != std::string_view::npos;
       at = text.find('%', at + 1))
    if (!starts_with_percent_code(text.substr(at)))
      return std::nullopt;
  return percent_decode_leniently(text);
}

std::string percent_decode_leniently(std::string_view text) {
  auto result = std::string{};
  while (!text.empty()) {
    const auto is_code = starts_with_percent_code(text);
    result += is_code ? static_cast<char>(hex_digit(text[1]) * 16 + hex_digit(text[2]))
                      : text[0];
    text.remove_prefix(is_code ? 3 : 1);
  }
  return result;
}

} // namespace troupe
