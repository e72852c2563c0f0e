/// Reads TOML files that people write, such as settings and routes, with precise error messages.
///
/// `read_toml` parses a text and hands its root to a function, which asks for the values
/// that it needs. The first mistake ends that function, and becomes an error that names
/// the file, the line, the key and what would be correct.
///
///     const auto failure = read_toml(text, {.path = path}, [&](const toml_entry& root) {
///       root.allow_only({"name", "count"});
///       result.name = root.need("name").text();
///       if (const auto count = root.find("count"))
///         result.count = count->whole_number(1, 100);
///     });
///
/// A byte order mark, CRLF and a missing last line break change nothing. A file in another
/// encoding than UTF-8 is refused as such.
#pragma once

#include "actors/base/error.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace toml { // NOLINT(readability-identifier-naming): its library names it so
inline namespace v3 {
class node;
} // namespace v3
} // namespace toml

namespace troupe {

enum class key_kind : std::uint8_t; // See actors/base/config_key.hpp.

/// A position in the file. Lines and columns count from 1. A column is a character, not a byte.
struct toml_place {
  std::size_t line = 1;
  std::size_t column = 1;
  bool operator==(const toml_place&) const = default;
};

/// How the mistakes of a file are reported.
struct toml_report {
  std::string_view path;
  ec code = ec::invalid_config;
  bool with_column = false; ///< "a.toml:4:14: ..." instead of "a.toml:4: ...".
};

/// A key with its value. An element of a list has the key of the list, the root has none.
///
/// Valid only during `read_toml`. A function that "rejects" throws an exception, which
/// `read_toml` catches. Each function that returns the value rejects one of another type.
class toml_entry {
public:
  using names = std::vector<std::string>;
  using reader = std::function<void(const toml_entry&)>;

  [[nodiscard]] std::string key() const { return std::string{key_}; }

  /// Where the value begins.
  [[nodiscard]] toml_place place() const;

  /// Where the content of a string begins, after the opening quotes. Lets the parser of an embedded
  /// language report positions in the file. Cost: O(size of the file).
  /// @pre The value is a text.
  [[nodiscard]] toml_place content_place() const;

  /// Returns a string value as it is written in the file, with its quotes.
  [[nodiscard]] std::string_view source() const;

  /// The place of the key, as messages name it: "a.toml:4".
  [[nodiscard]] std::string origin() const;

  // -- Values --

  [[nodiscard]] std::string text() const;
  [[nodiscard]] bool truth() const; ///< Returns a boolean value.
  [[nodiscard]] std::int64_t whole_number() const;
  [[nodiscard]] std::int64_t whole_number(std::int64_t low, std::int64_t high) const;

  /// Returns a list of strings. Rejects an empty list.
  [[nodiscard]] names texts() const;

  /// Returns the value as a string for `config_key::read`, or nothing if its type is not `kind`.
  [[nodiscard]] std::optional<std::string> as_setting(key_kind kind) const;

  /// Like `as_setting`, but rejects a value of another kind. The error calls the setting `name`.
  [[nodiscard]] std::string setting(key_kind kind, std::string_view name) const;

  /// Unwraps what a parser has made of the value, or rejects it with the parser's error.
  template <class T>
  [[nodiscard]] T accept(expected<T> parsed) const {
    if (!parsed)
      reject(key() + ": " + sentence_of(parsed.error()));
    return std::move(*parsed);
  }

  // -- Tables and lists --

  /// A table as a JSON object, on one line, sorted by key. Dates, times, infinity and NaN
  /// become texts.
  [[nodiscard]] std::string json() const;

  [[nodiscard]] bool is_table() const;
  [[nodiscard]] bool is_list() const;
  [[nodiscard]] bool is_text() const;

  /// The entries of a table, sorted by key.
  [[nodiscard]] std::vector<toml_entry> entries() const;

  /// The elements of a list of tables, which may be empty.
  [[nodiscard]] std::vector<toml_entry> elements() const;

  [[nodiscard]] std::optional<toml_entry> find(std::string_view name) const;
  [[nodiscard]] bool has(std::string_view name) const { return find(name).has_value(); }

  /// Returns the entry `name` of this table. Rejects the table if the entry is missing.
  [[nodiscard]] toml_entry need(std::string_view name) const;

  /// The table [name], or all tables [[name]]. Empty if the key is absent.
  [[nodiscard]] std::vector<toml_entry> tables(std::string_view name) const;

  /// All tables [[name]], of a file that may have nothing else. Rejects anything else with
  /// `sentence`.
  [[nodiscard]] std::vector<toml_entry>
  only_tables(std::string_view name, std::string_view sentence) const;

  /// The first entry of a table whose key is not `known`.
  [[nodiscard]] std::optional<toml_entry> find_unknown(const names& known) const;

  /// Rejects the first entry whose key is not `known`, with the message of `unknown_key`.
  void allow_only(const names& known) const;

  // -- Mistakes --

  /// Ends the reading with the error message `sentence`, located at the value.
  [[noreturn]] void reject(std::string_view sentence) const;

  /// Like `reject`, but locates the error at the key.
  [[noreturn]] void reject_key(std::string_view sentence) const;

  /// Reports the error of a parser that has counted from `content_place`, and whose text
  /// therefore begins with "LINE:COLUMN: ".
  [[noreturn]] void reject_content(const error& why) const;

  /// Unless `good`, reports "`name` `sentence`" at the entry `name` of this table, or at
  /// the table if there is no such entry.
  void check(std::string_view name, bool good, std::string_view sentence) const;

private:
  struct file;

  friend error
  read_toml(std::string_view text, const toml_report& report, const reader& read);

  toml_entry(
    const file& in, const toml::node& value, std::string_view name, toml_place name_place)
      : file_{&in}, value_{&value}, key_{name}, key_place_{name_place} {}

  const file* file_;
  const toml::node* value_;
  std::string_view key_;
  toml_place key_place_;
};

/// Parses `text` and lets `read` read its root. Returns the first mistake, or none.
[[nodiscard]] error read_toml(
  std::string_view text, const toml_report& report, const toml_entry::reader& read);

/// `text` without a byte order mark, and with LF for each CRLF.
[[nodiscard]] std::string normalised_text(std::string_view text);

/// Returns `normalised_text(text)` for another parser. Refuses encodings as `read_toml` does.
[[nodiscard]] expected<std::string>
checked_text(std::string_view text, const toml_report& report);

/// "unknown key 'nmae'; did you mean 'name'?", or with all `known` keys if none is similar.
[[nodiscard]] std::string unknown_key(
  std::string_view key, const toml_entry::names& known, std::string_view quote = "'");

} // namespace troupe
