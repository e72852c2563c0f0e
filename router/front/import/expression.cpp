#include "router/front/import/expression.hpp"

#include "actors/base/text.hpp"

#include <algorithm>

namespace troupe::router::front::nginx {

expected<expression> expression::of_pcre(const std::string& text) {
  const auto compiled = text_pattern::compile(marked(text));
  if (!compiled)
    return compiled.error();
  auto result = expression{text, *compiled};
  for (const auto& [name, number] : compiled->group_names())
    result.names[lower_case(name)] = number;
  return result;
}

bool expression::may_match(std::string_view start) const {
  if (!text.starts_with('^') || text.find('|') != std::string::npos)
    return true;
  auto end = std::min(text.find_first_of("\\.[](){}?*+^$", 1), text.size());
  if (end > 1 && text.find_first_of("?*{", end) == end) // The last byte is optional.
    --end;
  const auto needed = std::string_view{text}.substr(1, end - 1);
  return needed.starts_with(start) || start.starts_with(needed);
}

bool expression::must_match(std::string_view start) const {
  auto rest = std::string_view{text};
  rest.remove_prefix(rest.starts_with('^') ? 1 : 0);
  for (const auto* any : {"(.*)", ".*"}) // With `$`, a line feed would not match.
    if (rest.ends_with(any)) {
      rest.remove_suffix(std::string_view{any}.size());
      break;
    }
  return literally(rest) == rest && start.starts_with(rest);
}

std::string marked(std::string_view pcre) { return std::string{pcre_mark}.append(pcre); }

std::string literally(std::string_view text) {
  auto result = std::string{};
  for (const auto x : text) {
    if (std::string_view{"\\.[](){}?*+^$|"}.find(x) != std::string_view::npos)
      result += '\\';
    result += x;
  }
  return result;
}

std::string exactly(const std::vector<std::string>& texts) {
  auto result = std::string{};
  for (const auto& x : texts)
    result += (&x == texts.data() ? "" : "|") + literally(x);
  return "^" + (texts.size() == 1 ? result : "(?:" + result + ")") + "\\z";
}

} // namespace troupe::router::front::nginx
