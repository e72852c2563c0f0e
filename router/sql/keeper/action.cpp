#include "router/sql/keeper/action.hpp"

#include <algorithm>

namespace troupe::sql {

parts::shown shown_text(const std::string& text) {
  return {R"({"text":)" + parts::json_text(text) + "}", {{{}}, {{{text}}}, {}}};
}

std::vector<std::string> names_in(std::string_view list) {
  auto result = std::vector<std::string>{};
  while (!list.empty()) {
    const auto name = list.substr(0, list.find(','));
    if (!name.empty())
      result.emplace_back(name);
    list.remove_prefix(std::min(list.size(), name.size() + 1));
  }
  return result;
}

} // namespace troupe::sql
