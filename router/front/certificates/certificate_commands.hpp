/// The operator's command `certificate`, which lists, adds, removes and renews the load balancer's
/// TLS certificates, and the rpc handlers behind it. A node module (*part*) registers both.
#pragma once

#include "actors/parts/command.hpp"

#include <vector>

namespace troupe::router::front {

[[nodiscard]] parts::command certificate_command();
[[nodiscard]] std::vector<parts::rpc> certificate_rpcs();

} // namespace troupe::router::front
