/// Splits, joins, trims and compares texts, and parses numbers. Character classes and letter case
/// are those of ASCII, whatever the locale.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe {

inline constexpr auto white_space = std::string_view{" \t\n\v\f\r"};

[[nodiscard]] constexpr bool is_digit(char x) { return x >= '0' && x <= '9'; }
[[nodiscard]] constexpr bool is_alpha(char x) {
  return (x >= 'a' && x <= 'z') || (x >= 'A' && x <= 'Z');
}
[[nodiscard]] constexpr bool is_alnum(char x) { return is_alpha(x) || is_digit(x); }
[[nodiscard]] constexpr bool is_space(char x) {
  return x == ' ' || (x >= '\t' && x <= '\r');
}

[[nodiscard]] constexpr bool
has_substring(std::string_view text, std::string_view wanted) {
  return text.find(wanted) != std::string_view::npos;
}

/// Returns `text` without any of `characters` at its start and end.
[[nodiscard]] std::string_view
trimmed(std::string_view text, std::string_view characters = " ");

/// @pre `from` is not empty.
[[nodiscard]] std::string
replace_all(std::string_view text, std::string_view from, std::string_view to);

/// Returns a negative number, 0 or a positive number if `any_case`, converted to lower
/// case, is less than, equal to or greater than `lower_case`.
[[nodiscard]] int
compare_ignoring_case(std::string_view any_case, std::string_view lower_case);

[[nodiscard]] inline bool
equals_ignoring_case(std::string_view any_case, std::string_view lower_case) {
  return any_case.size() == lower_case.size()
         && compare_ignoring_case(any_case, lower_case) == 0;
}

[[nodiscard]] std::string upper_case(std::string_view text);
[[nodiscard]] std::string lower_case(std::string_view text);

/// Splits `text` at each separator. Keeps empty parts, so an empty text has one part.
[[nodiscard]] std::vector<std::string> split(std::string_view text, char separator);

/// Splits `text` at each of the `separators`, and drops empty parts. The parts point into `text`.
[[nodiscard]] std::vector<std::string_view>
split_words(std::string_view text, std::string_view separators = white_space);

/// Concatenates `text_of(x)` for each item, with `separator` between them.
template <class Items, class TextOf>
[[nodiscard]] std::string
join(const Items& items, std::string_view separator, TextOf text_of) {
  auto result = std::string{};
  auto before = std::string_view{};
  for (const auto& x : items) {
    result.append(before).append(text_of(x));
    before = separator;
  }
  return result;
}

template <class Texts>
[[nodiscard]] std::string join(const Texts& texts, std::string_view separator) {
  return troupe::join(texts, separator, [](std::string_view x) { return x; });
}

/// Parses the number at the start of `text`, and removes it from `text`. Returns nothing, and
/// leaves `text` unchanged, if there is no number or it does not fit `T`.
///
/// `T` is a fixed-width integer, or `float` or `double`, which ignore `base`. The grammar is that of
/// `std::from_chars`: no blanks, no "+", no "0x", and "-" only for signed types.
template <class T>
[[nodiscard]] std::optional<T> take_number(std::string_view& text, int base = 10);

/// Like `take_number`, but the number must be the whole text.
template <class T>
[[nodiscard]] std::optional<T> parse_number(std::string_view text, int base = 10) {
  const auto result = take_number<T>(text, base);
  return text.empty() ? result : std::nullopt;
}

/// Returns the length of the UTF-8 sequence at the start of `text`, or 0 if there is no
/// valid one. Rejects surrogates and overlong forms. Source: RFC 3629, section 4.
/// @pre `text` is not empty.
[[nodiscard]] std::size_t utf8_size(std::string_view text);

/// Formats `x` with this many digits after the point.
/// @pre `decimals` is at most 80.
[[nodiscard]] std::string fixed(double x, int decimals);

} // namespace troupe
