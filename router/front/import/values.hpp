/// Text helpers for the import of nginx: parse its values, and write the load balancer's TOML.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::router::front::nginx {

/// Whether `word` is one of `words`, which blanks separate.
[[nodiscard]] bool is_among(std::string_view word, std::string_view words);

/// Whether `text` is not empty, and has only letters, digits and characters of `marks`.
[[nodiscard]] bool consists_of(std::string_view text, std::string_view marks);

/// Replaces control characters and bytes that are not UTF-8 with `?`.
[[nodiscard]] std::string printable(std::string_view text);

/// `path` if it is absolute, otherwise below `folder`.
[[nodiscard]] std::string path_in(const std::string& folder, const std::string& path);

/// Parses a whole number. None if it is malformed or needs more than 32 bits.
[[nodiscard]] std::optional<std::uint64_t> number_of(std::string_view text);

/// Parses a size such as "10m".
[[nodiscard]] std::optional<std::uint64_t> bytes_of(std::string_view text);

/// Reads "90", "500ms" or "1h 30m".
[[nodiscard]] std::optional<std::uint64_t> milliseconds_of(std::string_view text);

// These format a TOML value: a quoted string, "10 MiB", "30 s", or an array of strings.
[[nodiscard]] std::string toml_text(std::string_view text);
[[nodiscard]] std::string toml_size(std::uint64_t bytes);
[[nodiscard]] std::string toml_time(std::uint64_t milliseconds);
[[nodiscard]] std::string toml_texts(const std::vector<std::string>& texts);

/// Values of TOML by their names.
using toml_entries = std::map<std::string, std::string>;
[[nodiscard]] std::string toml_table(const toml_entries& entries);

// A pattern is a text with placeholders for parts of a request. Control characters enclose
// their names, so no text of a user can be mistaken for one.

[[nodiscard]] std::string placeholder(std::string_view name);

/// These return the text before the first placeholder, and the text after the last.
[[nodiscard]] std::string constant_start(std::string_view pattern);
[[nodiscard]] std::string constant_end(std::string_view pattern);
[[nodiscard]] std::string first_placeholder(std::string_view pattern);
[[nodiscard]] bool is_constant(std::string_view pattern);

/// Returns the pattern in the syntax of the routes file, where a placeholder is {name}.
[[nodiscard]] std::string template_of(std::string_view pattern);

/// The placeholder `{?query}`. Its name has no `?`, which would be taken for the query's start.
inline constexpr auto marked_query = std::string_view{"\x01marked_query\x02"};

} // namespace troupe::router::front::nginx
