#include "router/http/cookies.hpp"

#include "actors/base/text.hpp"
#include "router/http/characters.hpp"

#include <algorithm>

namespace troupe::router {

std::string_view value_in(std::string_view list, std::string_view name, char separator) {
  while (!list.empty()) {
    auto item = take_item(list, separator);
    item.remove_prefix(std::min(item.find_first_not_of(' '), item.size()));
    if (item.size() > name.size() && item.starts_with(name) && item[name.size()] == '=')
      return item.substr(name.size() + 1);
  }
  return {};
}

std::string_view cookie_of(const request_head& x, std::string_view name) {
  for (const auto& field : x.fields)
    if (field.name.size() == 6 && equals_ignoring_case(field.name, "cookie"))
      if (const auto found = value_in(field.value, name, ';'); !found.empty())
        return found;
  return {};
}

std::string without_login(std::string_view cookies) {
  auto result = std::string{};
  for (auto rest = cookies; !rest.empty();) {
    auto item = take_item(rest, ';');
    item.remove_prefix(std::min(item.find_first_not_of(' '), item.size()));
    if (item.substr(0, item.find('=')) != login_cookie)
      result.append(result.empty() ? "" : "; ").append(item);
  }
  return result;
}

} // namespace troupe::router
