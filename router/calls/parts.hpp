/// Factories for the parts (modules) of a node that make RPCs, and for their admin shell commands.
#pragma once

#include "actors/parts/command.hpp"
#include "actors/parts/part.hpp"

namespace troupe::router {

/// The RPC client. Offers other parts `const service_client_environment*`, `external_calls_actor`.
[[nodiscard]] parts::part calls_part();

/// Lets programs outside the cluster read the replies of streaming RPCs.
[[nodiscard]] parts::part streams_part();

/// Shows operators how a provider (service instance) would be chosen for a call.
[[nodiscard]] parts::part explain_part();

/// Gives the service router the routing rules and call settings that operators have set.
[[nodiscard]] parts::part call_policy_part();

/// The shell command `service`, which changes the call settings of a service or method.
[[nodiscard]] parts::command service_command();

/// The shell command `provider`, which controls single providers, such as their weights.
[[nodiscard]] parts::command provider_command();

} // namespace troupe::router
