/// Splits SQL into tokens ("words") as MySQL does, and reads the SQL proxy's hints in comments.
/// Comments are skipped, but code in `/*! ... */` is read if the server executes it.
/// Optimizer hints are comments. A prefix, as in `X'1f'` or `_utf8'a'`, is a word of its own.
#pragma once

#include "actors/base/text.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::sql {

/// The read consistency level: which writes a read from a slave must see.
enum class read_freshness : std::uint8_t {
  all, ///< Each that the master has acknowledged.
  own, ///< The writes of the same connection.
  any, ///< Whatever a slave has.
};

[[nodiscard]] constexpr std::string_view to_string(read_freshness x) {
  return x == read_freshness::all ? "all" : x == read_freshness::own ? "own" : "any";
}

/// The name of the user variable, and the word in a comment, that choose the level.
inline constexpr auto reads_name = std::string_view{"troupe_reads"};

/// The settings of the session and the server that affect tokenizing.
struct syntax {
  /// Character sets in which a backslash or a backtick can be the second byte of a character.
  enum class pairs : std::uint8_t { none, big5, gbk, sjis };

  bool has_escapes = true;      ///< NO_BACKSLASH_ESCAPES is off.
  bool has_ansi_quotes = false; ///< Double quotes enclose a name.
  pairs charset = pairs::none;
  std::uint32_t version = 101'100; ///< The server's version, as `version_number`.
  bool is_mysql = false;           ///< MySQL and MariaDB execute different comments.
};

/// The length of the first character: 2 for a valid one of `charset`, otherwise 1.
/// @pre `text` is not empty.
[[nodiscard]] std::size_t
first_character_bytes(std::string_view text, syntax::pairs charset);

/// Returns a case-insensitive hash (FNV-1a) of a word, for use as a `case` label.
[[nodiscard]] constexpr std::uint64_t sql_id(std::string_view word) {
  auto result = std::uint64_t{0xcbf2'9ce4'8422'2325};
  for (const auto x : word)
    result = (result ^ static_cast<unsigned char>(x >= 'A' && x <= 'Z' ? x | 0x20 : x))
             * 0x100'0000'01b3;
  return result;
}

struct lexeme {
  enum class kind : std::uint8_t {
    end,
    name,     ///< A keyword, or a name without quotes.
    quoted,   ///< A name in quotes.
    number,   ///< An unsigned number: 7, 1.5, .5, 1e-5, 0x1f or 0b1.
    text,     ///< A string literal.
    variable, ///< `@name`: a variable of the user.
    system,   ///< `@@name`, or `@@scope.name`.
    symbol,   ///< One character of an operator or of punctuation.
  };

  kind what = kind::end;
  std::string_view raw{};   ///< The token as it is written.
  std::string_view inner{}; ///< The token without quotes, `@` and scope. Escapes remain.
  std::uint64_t id = 0;     ///< `sql_id` of keywords and symbols, otherwise 0.

  [[nodiscard]] bool is(std::string_view word) const { return id == sql_id(word); }
  [[nodiscard]] bool is_name() const {
    return what == kind::name || what == kind::quoted;
  }
};

class lexer {
public:
  /// @pre `text` outlives it and its words.
  lexer(std::string_view text, const sql::syntax& syntax)
      : rest_{text}, syntax_{syntax} {}

  [[nodiscard]] lexeme next(); ///< Returns the next token; `kind::end` after the last.

  /// The level that a comment has asked for so far: `/* troupe_reads=any */`.
  [[nodiscard]] std::optional<read_freshness> hint() const { return hint_; }

  /// Whether the last word is within `/*! ... */`.
  [[nodiscard]] bool is_in_code() const { return is_in_code_; }

  /// Whether the text has ended within quotes or a comment.
  [[nodiscard]] bool is_cut() const { return is_cut_ || (is_in_code_ && rest_.empty()); }

private:
  void skip_blanks();
  bool skip_comment();
  bool skip_code_mark();
  [[nodiscard]] std::size_t comment_end() const;
  void look_for_hint(std::string_view comment);
  [[nodiscard]] std::size_t character_bytes(std::size_t at) const;
  std::string_view take_quoted(bool has_escapes);
  std::string_view take_name(bool with_dots = false);
  lexeme take_variable();
  lexeme take_word();
  std::string_view take(std::size_t bytes);

  std::string_view rest_;
  sql::syntax syntax_;
  bool is_in_code_ = false;
  bool is_cut_ = false;
  // Points behind `name.`, where digits are a name, too.
  const char* next_part_ = nullptr;
  std::optional<read_freshness> hint_;
};

/// Reads "all", "own" or "any", in any letter case.
[[nodiscard]] std::optional<read_freshness> parse_read_level(std::string_view word);

/// A text in UTF-8 as a literal that means the same in every session.
[[nodiscard]] std::string utf8_literal(std::string_view text);

/// "10.11.19-MariaDB", also after "5.5.5-", becomes 101119.
[[nodiscard]] std::uint32_t version_number(std::string_view version);

/// Whether the byte may occur in an unquoted name.
[[nodiscard]] inline bool is_sql_name_byte(char x) {
  return is_alnum(x) || x == '_' || x == '$' || static_cast<unsigned char>(x) >= 0x80;
}

[[nodiscard]] bool is_ascii(std::string_view text);

/// Whether two names of columns are equal, ignoring the case of ASCII letters.
[[nodiscard]] bool is_same_sql_column(std::string_view a, std::string_view b);

/// Matches `name` against a LIKE pattern, bytewise and case-sensitively. A backslash escapes.
[[nodiscard]] bool pattern_matches(std::string_view pattern, std::string_view name);

} // namespace troupe::sql
