/// Checks before a scheduled backup that all nodes with replicas have the same backup settings.
#pragma once

#include "actors/base/error.hpp"

#include <map>
#include <string>

namespace troupe::router {

/// A node's reply: its backup settings by name; empty if it has no destination (`backup.to`).
/// ec::not_found: it runs an earlier version. ec::invalid_config: it cannot read its files.
using told_settings = expected<std::map<std::string, std::string>>;

/// Fails if the settings of `nodes` (by node name) differ from those of the node `own`. Ignores
/// other nodes that have not answered, because their shards get other masters.
[[nodiscard]] error compare_settings(
  const std::string& own, const std::map<std::string, told_settings>& nodes);

} // namespace troupe::router
