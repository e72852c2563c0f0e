/// `troupe key`: creates the secret that a cluster's nodes share, and access keys for clients.
#pragma once

#include "apps/base/app_command.hpp"

namespace troupe::apps {

/// Returns the command, with the sub-commands `init` and `make`, followed by those in `others`.
[[nodiscard]] app_command key_command(std::vector<app_command> others);

/// Returns the flag `--key-file`, which selects the keys of this process and of nodes it starts.
[[nodiscard]] app_flag key_file_flag();

} // namespace troupe::apps
