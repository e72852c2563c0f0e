#include "apps/node/own_inventory.hpp"

#include "apps/node/app_settings.hpp"
#include "apps/node/config_keys.hpp"

#include <fmt/format.h>

namespace troupe::apps {

std::vector<monitor::node_setting> listed_settings(const config_set& config) {
  const auto defaults = config_set{};
  auto result = std::vector<monitor::node_setting>{};
  for (const auto& key : config_keys())
    result.push_back({key.full(), key.print(config), key.print(defaults)});
  for (const auto& [app, values] : config.of<app_settings>().apps)
    for (const auto& [name, value] : values)
      result.push_back({fmt::format("app.{}.{}", app, name), value});
  return result;
}

} // namespace troupe::apps
