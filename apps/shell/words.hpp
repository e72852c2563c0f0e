/// Splits a command line of the admin shell into words, much as a Unix shell does.
/// Blanks separate words. Within '...' all characters are literal. Within "..." and outside of
/// quotes, a backslash makes the next character literal. A word that begins with { or [ can be JSON
/// without quotes: all characters up to the matching closing bracket are literal.
#pragma once

#include "actors/base/error.hpp"

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::apps::shell {

/// The result of `scan_line`, which also accepts an incomplete line, for tab completion.
struct scanned_line {
  /// All words, including an incomplete last one.
  std::vector<std::string> words;
  /// The position of the last word if the line ends within it, otherwise the line's length.
  std::size_t open_begin = 0;
  /// The open quote or bracket, or the backslash at the end of the line; 0 if there is none.
  char unfinished = 0;

  bool operator==(const scanned_line&) const = default;
};

[[nodiscard]] scanned_line scan_line(std::string_view line);

/// Returns the words of a complete line. Fails with ec::invalid_argument when a quote or
/// bracket is not closed.
[[nodiscard]] expected<std::vector<std::string>> split_line(std::string_view line);

/// Quotes `text` if necessary, so that `split_line` returns it as one word.
[[nodiscard]] std::string quote_word(std::string_view text);

} // namespace troupe::apps::shell
