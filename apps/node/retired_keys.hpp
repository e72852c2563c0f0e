/// Settings of the release 7d9aa6a that have no effect any more. A node accepts them, and says
/// so in its log.
#pragma once

#include "actors/base/config_key.hpp"

#include <string>
#include <vector>

namespace troupe::apps {

/// The retired keys that were set.
struct retired_settings {
  std::vector<std::string> keys; ///< section.name
};

/// Reading one checks that the value is a number, and notes it in `retired_settings`.
[[nodiscard]] const std::vector<config_key>& retired_keys();

[[nodiscard]] bool is_retired(const config_key& key);

} // namespace troupe::apps
