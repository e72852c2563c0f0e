/// The node's HTTP port.
#pragma once

#include "actors/parts/part.hpp"

#include <memory>

namespace troupe::monitor {

/// Opens the port. Fails with ec::in_use, ec::system or ec::invalid_config, and names the
/// setting.
[[nodiscard]] expected<std::unique_ptr<parts::port>>
open_http_port(parts::environment& in);

} // namespace troupe::monitor
