/// The subcommand `troupe redis`, which moves the data of a Redis into a cluster, or out again.
#pragma once

#include "apps/base/app_command.hpp"

namespace troupe::apps {

[[nodiscard]] app_command redis_command();

} // namespace troupe::apps
