#include "apps/entry/flag_texts.hpp"

#include <sstream>

namespace troupe::apps {

std::vector<std::string> flag_names(const app_flag& x) {
  auto result = std::vector<std::string>{};
  auto names = std::istringstream{x.name};
  for (auto name = std::string{}; std::getline(names >> std::ws, name, ',');)
    if (name.starts_with('-'))
      result.push_back(name.substr(0, name.find(' ')));
  return result;
}

std::string flag_help(const app_flag& x) {
  const auto& shown = x.into.default_text();
  return x.about + (shown.empty() || x.into.is_switch() ? "" : " [" + shown + "]");
}

} // namespace troupe::apps
