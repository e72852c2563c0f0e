/// The parts of a node. A new feature adds one line to `node_parts`.
#pragma once

#include "actors/parts/part.hpp"

#include <vector>

namespace troupe::apps {

/// All parts, in the order in which their actors start.
[[nodiscard]] const std::vector<parts::part>& node_parts();

/// The node itself: its name, its lifecycle, its log.
[[nodiscard]] parts::part node_part();

/// The services of the app. Requires a `service_maker` in the locator.
[[nodiscard]] parts::part services_part();

} // namespace troupe::apps
