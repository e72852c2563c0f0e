/// Strips stray whitespace and byte order marks from user input, and detects non-UTF-8 text.
#pragma once

#include "actors/base/error.hpp"

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

namespace troupe {

/// Returns `text` without the blanks, tabs, line breaks and Unicode's no-break, thin and wide
/// spaces around it.
[[nodiscard]] std::string_view without_spaces(std::string_view text);

/// Returns `text` without the byte order mark of UTF-8 at its start.
[[nodiscard]] std::string_view without_byte_order_mark(std::string_view text);

/// The first position at which a text is not valid UTF-8.
struct encoding_mistake {
  std::size_t line = 1;
  std::size_t column = 1; ///< Counts characters, and not the byte order mark.
  std::string sentence;   ///< The error message: the cause and the remedy.
};

/// Finds the first invalid UTF-8 in `text`, if any. `what` names the text in the error message.
[[nodiscard]] std::optional<encoding_mistake>
find_other_encoding(std::string_view text, std::string_view what = "the file");

/// Fails with ec::invalid_config if `text`, the content of `path`, looks like UTF-16. Accepts other
/// invalid UTF-8, because comments or secrets may have any bytes.
[[nodiscard]] error refuse_utf16(std::string_view text, std::string_view path);

/// Extracts the password from `text`, the content of the file `path`: the first line, with its
/// blanks, but without byte order mark and line break. Fails as `refuse_utf16` does.
[[nodiscard]] expected<std::string>
password_in(std::string_view text, std::string_view path);

} // namespace troupe
