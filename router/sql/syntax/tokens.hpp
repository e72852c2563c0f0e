/// Splits one SQL statement into tokens ("words") and matches its brackets, for the SQL proxy.
#pragma once

#include "router/sql/protocol/lexer.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::sql::planning {

inline constexpr auto no_index = ~std::size_t{0};

/// Indexes from `first` to before `end`.
struct range {
  std::size_t first = 0;
  std::size_t end = 0;

  [[nodiscard]] bool empty() const { return end <= first; }
  [[nodiscard]] std::size_t size() const { return empty() ? 0 : end - first; }
  [[nodiscard]] bool contains(std::size_t i) const { return i >= first && i < end; }
  bool operator==(const range&) const = default;
};

/// A lower-case keyword or symbol, turned into its id at compile time: `words.is(i, "select")`.
struct keyword {
  consteval keyword(const char* word) : id{sql_id(word)} {}
  std::uint64_t id;
};

struct matched_token {
  std::uint64_t id = 0;    ///< `lexeme::id`, but 0 for the parts of a name with dots.
  std::uint32_t begin = 0; ///< `begin` and `end` are byte offsets in the text.
  std::uint32_t end = 0;
  std::uint32_t partner = 0; ///< The index of its closing bracket, or else its own.
  lexeme::kind what = lexeme::kind::end;
  bool opens_query = false; ///< A bracket around a query.
  bool is_in_code = false;  ///< The token is within `/*! ... */`.
};

/// The tokens of one statement. Any index out of range, also `0 - 1`, gives an end token.
class token_list {
public:
  /// Tokens beyond this number are dropped.
  static constexpr std::size_t count_max = std::size_t{1} << 22;

  /// Tokenizes `text`, which must outlive the list. With `splits`, stops after the first statement.
  token_list(std::string_view text, const sql::syntax& syntax, bool splits);

  [[nodiscard]] std::size_t size() const { return all_.size() - 1; }
  [[nodiscard]] const matched_token& operator[](std::size_t i) const {
    return all_[std::min(i, size())];
  }

  [[nodiscard]] bool is(std::size_t i, keyword x) const { return (*this)[i].id == x.id; }
  [[nodiscard]] bool is(std::size_t i, std::initializer_list<keyword> any) const {
    return std::ranges::any_of(any, [this, i](keyword x) { return is(i, x); });
  }
  /// A *text* is a string literal. `is_word` means a keyword or an identifier, quoted or not.
  [[nodiscard]] bool is_text(std::size_t i) const {
    return (*this)[i].what == lexeme::kind::text;
  }
  [[nodiscard]] bool is_word(std::size_t i) const {
    return (*this)[i].what == lexeme::kind::name
           || (*this)[i].what == lexeme::kind::quoted;
  }
  [[nodiscard]] bool is_reserved(std::size_t i) const;
  /// Whether token `i` can be an identifier: a word that is not reserved.
  [[nodiscard]] bool is_name(std::size_t i) const {
    return is_word(i) && !is_reserved(i);
  }

  /// Whether nothing stands between this word and the next one.
  [[nodiscard]] bool touches(std::size_t i) const {
    return (*this)[i].end == (*this)[i + 1].begin;
  }

  /// Whether an operand may end with this word.
  [[nodiscard]] bool ends_operand(std::size_t i) const;

  /// These return the source text of a token or a range.
  [[nodiscard]] std::string_view raw(std::size_t i) const { return raw({i, i + 1}); }
  [[nodiscard]] std::string_view raw(range x) const;

  /// Returns the token without quotes, and a variable without `@` and scope.
  [[nodiscard]] std::string_view name(std::size_t i) const;

  /// Returns the value of a quoted token, with its escapes resolved.
  [[nodiscard]] std::string unescaped(std::size_t i) const;

  /// Returns the index after token `i`, or after the closing bracket if `i` opens one.
  [[nodiscard]] std::size_t after(std::size_t i) const {
    return i < size() ? all_[i].partner + std::size_t{1} : i + 1;
  }

  /// Like `after`, but also passes `CASE ... END` and `INTERVAL ... DAY`. Returns at most `end`.
  [[nodiscard]] std::size_t after_operand(std::size_t i, std::size_t end) const;

  /// Returns the index of the first of the keywords `any` outside of brackets, or `x.end`.
  [[nodiscard]] std::size_t find(range x, std::initializer_list<keyword> any) const;

  /// Splits `x` at the commas outside of brackets.
  [[nodiscard]] std::vector<range> split(range x) const;

  /// Returns the tokens between the bracket at `open` and its closing bracket.
  [[nodiscard]] range inside(std::size_t open) const {
    return {open + 1, (*this)[open].partner};
  }
  /// Strips all brackets that enclose the whole of `x`, except those of a subquery.
  [[nodiscard]] range without_brackets(range x) const;

  /// The alias at the end of an item of a select list, or `no_index`.
  [[nodiscard]] std::size_t alias_of(range item) const;
  [[nodiscard]] range without_alias(range item) const;

  /// Whether `x` has the form `a`, `a.b` or `a.b.c`.
  [[nodiscard]] bool is_column(range x) const;

  /// The statement without its `;`.
  [[nodiscard]] std::string_view text() const { return text_; }

  /// Returns the statement without the marks of `/*! ... */`, and without the code that is skipped.
  [[nodiscard]] std::string text_without_marks() const;

  [[nodiscard]] const sql::syntax& syntax() const { return syntax_; }
  [[nodiscard]] std::size_t length() const { return length_; } ///< Includes the `;`.
  [[nodiscard]] bool has_code() const { return has_code_; }    ///< Has a `/*! ... */`.

  /// Whether all quotes, comments and brackets are closed, and the statement has no inner `;`.
  [[nodiscard]] bool is_sound() const { return is_sound_; }

  /// Whether tokens were dropped because of `count_max`.
  [[nodiscard]] bool is_shortened() const { return is_shortened_; }

  /// Whether the dropped tokens include SELECT, TABLE or `;`.
  [[nodiscard]] bool hides_query() const { return hides_query_; }

private:
  void add(const lexeme& x, bool is_in_code);
  void close_bracket();
  [[nodiscard]] bool is_compound() const;

  std::string_view text_;
  sql::syntax syntax_;
  std::vector<matched_token> all_;                   // The last one is the end.
  mutable std::map<std::size_t, std::string> names_; // Caches unescaped names.
  std::size_t open_ = no_index;                      // The innermost open bracket.
  std::size_t length_ = 0;
  bool has_code_ = false;
  bool is_sound_ = true;
  bool is_shortened_ = false;
  bool hides_query_ = false;
};

} // namespace troupe::sql::planning
