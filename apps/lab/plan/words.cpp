#include "apps/lab/plan/words.hpp"

#include "actors/base/nearest.hpp"
#include "actors/base/text.hpp"

namespace troupe::lab {

std::string shell_quoted(std::string_view word) {
  constexpr auto plain = std::string_view{
    "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_./,:=+@%"};
  if (!word.empty() && word.find_first_not_of(plain) == std::string_view::npos)
    return std::string{word};
  return "'" + replace_all(word, "'", "'\\''") + "'";
}

std::string unknown_word(
  const std::string& sort, const std::string& word,
  const std::vector<std::string>& known) {
  const auto guess = troupe::nearest(word, known);
  return "unknown " + sort + " '" + word + "'"
         + (guess.empty() ? "." : "; did you mean " + guess + "?")
         + " Known: " + join(known, ", ");
}

std::string seconds_text(duration x) { return fixed(to_seconds(x), 3) + " s"; }

std::vector<std::string> names_of(const fault_kinds& kinds) {
  auto result = std::vector<std::string>{};
  for (const auto x : kinds)
    result.emplace_back(to_string(x));
  return result;
}

} // namespace troupe::lab
