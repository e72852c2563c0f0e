/// Reads a table [groups.NAME] of the routes file.
#pragma once

#include "actors/toml/reader.hpp"
#include "router/front/routes/group.hpp"

#include <string>
#include <vector>

namespace troupe::router::front {

/// Rejects a mistake, as `toml_entry` does. Appends to `doubts` (`rules::doubts`).
[[nodiscard]] front_group
read_group(const toml_entry& x, std::vector<std::string>& doubts);

} // namespace troupe::router::front
