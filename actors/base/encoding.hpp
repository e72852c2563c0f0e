/// Encodes bytes as text: hex and base64 (RFC 4648), and percent-encoding (RFC 3986).
/// Each decoder returns nothing if its text is malformed.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace troupe {

/// Returns the value of a hex digit in either letter case, or -1.
[[nodiscard]] constexpr int hex_digit(char x) {
  if (x >= '0' && x <= '9')
    return x - '0';
  if (x >= 'a' && x <= 'f')
    return x - 'a' + 10;
  return x >= 'A' && x <= 'F' ? x - 'A' + 10 : -1;
}

/// Writes two lower-case digits for each byte. `from_hex` accepts both letter cases.
[[nodiscard]] std::string to_hex(std::string_view bytes);
[[nodiscard]] std::optional<std::string> from_hex(std::string_view text);

/// Writes the standard alphabet, with padding.
[[nodiscard]] std::string to_base64(std::string_view bytes);

/// Writes the URL-safe alphabet, without padding.
[[nodiscard]] std::string to_base64url(std::string_view bytes);

/// Accepts only what `to_base64url` writes, so that a signed token has one spelling.
[[nodiscard]] std::optional<std::string> from_base64url(std::string_view text);

/// Accepts both alphabets, blanks and line breaks, with or without padding.
[[nodiscard]] std::optional<std::string> from_any_base64(std::string_view text);

/// Writes "%XX" for each byte except letters, digits and the characters in `kept`.
[[nodiscard]] std::string
percent_encode(std::string_view bytes, std::string_view kept = "-._~");

/// Replaces each "%XX". A "+" stays as it is.
[[nodiscard]] std::optional<std::string> percent_decode(std::string_view text);

/// Like `percent_decode`, but keeps a "%" that is not followed by two hex digits.
[[nodiscard]] std::string percent_decode_leniently(std::string_view text);

} // namespace troupe
