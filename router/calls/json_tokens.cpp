#include "router/calls/json_tokens.hpp"

#include "actors/base/text.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <optional>
#include <utility>

#include <fmt/format.h>

namespace troupe::router {

namespace {

// A backslash and a letter of the first text stand for the character below that letter.
constexpr auto escape_letters = std::string_view{"\"\\bfnrt/"};
constexpr auto escaped_characters = std::string_view{"\"\\\b\f\n\r\t/"};

/// The code points that Protobuf's library escapes: controls, and those that could fool a browser.
constexpr auto escaped_ranges = std::to_array<std::pair<char32_t, char32_t>>(
  {{0, 0x1f},        {'"', '"'},         {'<', '<'},         {'>', '>'},
   {'\\', '\\'},     {0x7f, 0x9f},       {0xad, 0xad},       {0x600, 0x603},
   {0x6dd, 0x6dd},   {0x70f, 0x70f},     {0x17b4, 0x17b5},   {0x200b, 0x200f},
   {0x2028, 0x202e}, {0x2060, 0x2064},   {0x206a, 0x206f},   {0xfeff, 0xfeff},
   {0xfff9, 0xfffb}, {0x1d173, 0x1d17a}, {0xe0001, 0xe0001}, {0xe0020, 0xe007f}});

constexpr bool needs_escape(char32_t x) {
  for (const auto& [first, last] : escaped_ranges)
    if (x <= last)
      return x >= first;
  return false;
}

/// The bytes that stand for themselves in a string, in both directions. Most bytes do.
constexpr auto plain_bytes = [] {
  auto result = std::array<bool, 256>{};
  for (auto x = char32_t{0}; x < 0x80; ++x)
    result[x] = !needs_escape(x);
  return result;
}();

std::size_t end_of_plain_bytes(std::string_view text, std::size_t at) {
  while (at < text.size() && plain_bytes[static_cast<unsigned char>(text[at])])
    ++at;
  return at;
}

std::size_t end_of_digits(std::string_view text, std::size_t at) {
  while (at < text.size() && is_digit(text[at]))
    ++at;
  return at;
}

/// @pre `sequence` is one character in valid UTF-8.
char32_t code_point_of(std::string_view sequence) {
  const auto first_bits = sequence.size() == 1 ? 0x7fU : 0x7fU >> sequence.size();
  auto result = char32_t{static_cast<unsigned char>(sequence.front()) & first_bits};
  for (const auto x : sequence.substr(1))
    result = result << 6U | (static_cast<unsigned char>(x) & 0x3fU);
  return result;
}

void append_code_point(std::string& out, char32_t x) {
  constexpr auto first_marks = std::array{0U, 0xc0U, 0xe0U, 0xf0U};
  auto following = x < 0x80 ? 0U : x < 0x800 ? 1U : x < 0x10000 ? 2U : 3U;
  out += static_cast<char>(first_marks[following] | x >> (6 * following));
  while (following-- > 0)
    out += static_cast<char>(0x80U | (x >> (6 * following) & 0x3fU));
}

// Beyond 16 bits, an escape is a pair of surrogates with ten bits each, as in UTF-16.
constexpr auto high_surrogates = char32_t{0xd800};
constexpr auto low_surrogates = char32_t{0xdc00};
constexpr auto surrogate_bits = char32_t{0x3ff};
constexpr auto first_of_pairs = char32_t{0x10000};

void append_escape(std::string& out, char32_t x) {
  const auto letter
    = x < 0x80 ? escaped_characters.find(static_cast<char>(x)) : std::string_view::npos;
  if (letter != std::string_view::npos) {
    (out += '\\') += escape_letters[letter];
  } else if (x < first_of_pairs) {
    fmt::format_to(std::back_inserter(out), "\\u{:04x}", std::uint32_t{x});
  } else {
    append_escape(out, high_surrogates | (x - first_of_pairs) >> 10U);
    append_escape(out, low_surrogates | (x & surrogate_bits));
  }
}

/// Takes `\u` and four hexadecimal digits.
std::optional<char32_t> take_utf16_unit(std::string_view& from) {
  if (from.size() < 6 || !from.starts_with("\\u"))
    return std::nullopt;
  const auto digits = from.substr(2, 4);
  from.remove_prefix(6);
  return parse_number<std::uint32_t>(digits, 16);
}

} // namespace

bool json_tokens::take_escape() {
  if (const auto letter = rest_.size() > 1 ? escape_letters.find(rest_[1]) : rest_.npos;
      letter != std::string_view::npos) {
    unescaped_ += escaped_characters[letter];
    rest_.remove_prefix(2);
    return true;
  }
  auto x = take_utf16_unit(rest_);
  if (!x || (*x & ~surrogate_bits) == low_surrogates)
    return false;
  if ((*x & ~surrogate_bits) == high_surrogates) {
    const auto low = take_utf16_unit(rest_);
    if (!low || (*low & ~surrogate_bits) != low_surrogates)
      return false;
    x = first_of_pairs + ((*x & surrogate_bits) << 10U | (*low & surrogate_bits));
  }
  append_code_point(unescaped_, *x);
  return true;
}

bool json_tokens::take_string(std::string_view& result) {
  if (!take("\""))
    return false;
  unescaped_.clear();
  for (auto at = end_of_plain_bytes(rest_, 0); at < rest_.size();
       at = end_of_plain_bytes(rest_, at)) {
    const auto x = static_cast<unsigned char>(rest_[at]);
    if (x == '"') {
      result = rest_.substr(0, at);
      if (!unescaped_.empty())
        result = unescaped_.append(result);
      rest_.remove_prefix(at + 1);
      return true;
    }
    if (x == '\\') {
      unescaped_.append(rest_.substr(0, at));
      rest_.remove_prefix(std::exchange(at, 0));
      if (!take_escape())
        return false;
    } else if (const auto size = utf8_size(rest_.substr(at)); x >= ' ' && size > 0) {
      at += size;
    } else {
      return false;
    }
  }
  return false;
}

std::string_view json_tokens::take_number() {
  auto end = std::size_t{peek() == '-' ? 1U : 0U};
  const auto skips = [&](std::string_view signs) {
    const auto found = end < rest_.size() && has_substring(signs, rest_.substr(end, 1));
    end += found ? 1 : 0;
    return found;
  };
  const auto skips_digits = [&] {
    const auto first = std::exchange(end, end_of_digits(rest_, end));
    return end > first;
  };
  if (!skips("0") && !skips_digits())
    return {};
  if (skips(".") && !skips_digits())
    return {};
  if (skips("eE")) {
    skips("+-");
    if (!skips_digits())
      return {};
  }
  const auto result = rest_.substr(0, end);
  rest_.remove_prefix(end);
  return result;
}

bool is_json_integer(std::string_view text) {
  const auto first = std::size_t{text.starts_with('-') ? 1U : 0U};
  return text == "0"
         || (first < text.size() && text[first] != '0' && end_of_digits(text, first) == text.size());
}

bool append_json_string(std::string& out, std::string_view text) {
  out += '"';
  for (auto at = end_of_plain_bytes(text, 0); at < text.size();
       at = end_of_plain_bytes(text, at)) {
    const auto size = utf8_size(text.substr(at));
    if (size == 0)
      return false;
    if (const auto x = code_point_of(text.substr(at, size)); needs_escape(x)) {
      out.append(text.substr(0, at));
      append_escape(out, x);
      text.remove_prefix(std::exchange(at, 0) + size);
    } else {
      at += size;
    }
  }
  out.append(text) += '"';
  return true;
}

} // namespace troupe::router
