#include "router/sql/keeper/action.hpp"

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

} // namespace troupe::sql
