/// The shell's command `provider`.
#pragma once

#include "actors/parts/command.hpp"

namespace troupe::router::grpc {

/// `apps::provider_command` with the actions add, remove and list.
[[nodiscard]] parts::command provider_command_with_servers();

} // namespace troupe::router::grpc
