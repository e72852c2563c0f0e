/// Splits a statement into words, without a grammar.
///
/// Comments are skipped, but code in `/*! ... */` is read, because servers execute it.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace troupe::router {

struct sql_word {
  enum class kind : std::uint8_t {
    end,
    name,     ///< A keyword, or a name without quotes. In lower case.
    quoted,   ///< A name in backticks, with the first one.
    value,    ///< A number or a text.
    variable, ///< `@name`: a variable of the user.
    system,   ///< `@@name`, without the signs and in lower case.
    sign,     ///< One character.
  };

  kind what = kind::end;
  std::string text; ///< Of names, variables and signs.
};

class sql_words {
public:
  /// @pre `text` outlives it.
  explicit sql_words(std::string_view text) : rest_{text} {}

  [[nodiscard]] sql_word next();

private:
  void skip_blanks();
  bool skip_comment();
  std::string_view skip_quoted(char quote);
  std::string take_name();

  std::string_view rest_;
};

} // namespace troupe::router
