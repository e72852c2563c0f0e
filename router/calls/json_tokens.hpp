/// The strings, numbers and signs of JSON (RFC 8259), for direct_json_wire.hpp.
#pragma once

#include <string>
#include <string_view>

namespace troupe::router {

/// Takes tokens from the start of a text, each with the white space before it. After a function has
/// failed, only `take` has left the position at a token.
class json_tokens {
public:
  explicit json_tokens(std::string_view text) : rest_{text} {}

  /// Returns the first character of the next token, or 0 at the end.
  [[nodiscard]] char peek() {
    while (!rest_.empty() && is_blank(rest_.front()))
      rest_.remove_prefix(1);
    return rest_.empty() ? '\0' : rest_.front();
  }

  [[nodiscard]] bool is_at_end() { return peek() == '\0' && rest_.empty(); }

  /// Takes a sign or a word, if it comes next.
  [[nodiscard]] bool take(std::string_view token) {
    if (peek() != token.front() || !rest_.starts_with(token))
      return false;
    rest_.remove_prefix(token.size());
    return true;
  }

  /// Takes a string of valid UTF-8, and resolves its escapes. `result` is valid until the next call.
  [[nodiscard]] bool take_string(std::string_view& result);

  /// Takes a number and returns its text, which is empty if there is none.
  [[nodiscard]] std::string_view take_number();

private:
  static bool is_blank(char x) { return x == ' ' || x == '\n' || x == '\r' || x == '\t'; }

  [[nodiscard]] bool take_escape();

  std::string_view rest_;
  std::string unescaped_;
};

/// Whether `text` is a number of JSON without fraction and exponent. `-0` does not count.
[[nodiscard]] bool is_json_integer(std::string_view text);

/// Appends `text` in quotes, escaped as Protobuf's library does it: also `<`, `>` and invisible
/// characters. Returns false if `text` is not UTF-8.
[[nodiscard]] bool append_json_string(std::string& out, std::string_view text);

} // namespace troupe::router
