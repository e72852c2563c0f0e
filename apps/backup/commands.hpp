/// Defines the flags, help and actions of two sub-commands. `troupe backup` copies all data of a
/// cluster to a directory or to S3, and `troupe restore` writes such a backup to a cluster.
#pragma once

#include "apps/base/app_command.hpp"

namespace troupe::apps {

[[nodiscard]] app_command backup_command();
[[nodiscard]] app_command restore_command();

} // namespace troupe::apps
