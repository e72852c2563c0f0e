/// The parts of a node that tell what it runs.
#pragma once

#include "actors/parts/part.hpp"
#include "monitor/inventory/setting_rules.hpp"

#include <string>
#include <vector>

namespace troupe::monitor {

/// Answers the questions of the service `cluster::v1::MemberFacts`.
[[nodiscard]] parts::part inventory_part(const std::string& commit);

/// Returns all settings with their plain values. Only the program knows all of its parts.
using settings_lister = std::vector<node_setting> (*)(const config_set&);

[[nodiscard]] parts::part settings_part(settings_lister list);

} // namespace troupe::monitor
