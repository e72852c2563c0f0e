#include "router/sql/keeper/action.hpp"

#include "actors/base/saved_text.hpp"
#include "actors/base/text.hpp"

#include <algorithm>

namespace troupe::sql {

parts::shown shown_text(const std::string& text) {
  return {parts::json_object({{"text", text}}), parts::one_line(text)};
}

std::vector<std::string> names_in(std::string_view list) {
  const auto names = split_words(list, ",");
  return {names.begin(), names.end()};
}

error no_such_group(const std::string& group) {
  return fail(
    ec::not_found,
    "no group '" + group + "' of database servers; 'sql status' lists them");
}

std::string shown_line(std::string_view text, std::size_t characters_max) {
  auto result = std::string{};
  for (text = without_spaces(text); !text.empty(); --characters_max) {
    if (characters_max == 0)
      return result + "...";
    const auto size = utf8_size(text);
    if (size == 0)
      result += '?';
    else if (static_cast<unsigned char>(text.front()) < ' ')
      result += ' ';
    else
      result += text.substr(0, size);
    text.remove_prefix(std::max<std::size_t>(size, 1));
  }
  return result;
}

} // namespace troupe::sql
