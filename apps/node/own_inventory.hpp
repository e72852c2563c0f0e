/// What only the whole program can tell the parts of `monitor/inventory`.
#pragma once

#include "actors/base/config_set.hpp"
#include "monitor/inventory/setting_rules.hpp"

#include <string>
#include <vector>

namespace troupe::apps {

/// The settings of all parts and apps, with their secrets.
[[nodiscard]] std::vector<monitor::node_setting>
listed_settings(const config_set& config);

} // namespace troupe::apps
