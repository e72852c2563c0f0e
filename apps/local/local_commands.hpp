/// The subcommands `troupe up` and `troupe down`, which start and kill a cluster on this machine.
#pragma once

#include "apps/base/app_command.hpp"

namespace troupe::apps {

[[nodiscard]] app_command up_command();
[[nodiscard]] app_command down_command();

} // namespace troupe::apps
