/// `troupe backup` and `troupe restore`: copies all data of a cluster to a directory, and writes
/// it to a cluster.
#pragma once

#include "apps/base/app_command.hpp"

namespace troupe::apps {

[[nodiscard]] app_command backup_command();
[[nodiscard]] app_command restore_command();

} // namespace troupe::apps
