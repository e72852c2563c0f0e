/// `troupe run`: starts a user's gRPC server as a child process, and keeps it registered with the
/// cluster by renewing a lease. Before it stops the server, it waits for the calls in progress.
#pragma once

#include "apps/base/app_command.hpp"

namespace troupe::apps {

[[nodiscard]] app_command run_server_command();

} // namespace troupe::apps
