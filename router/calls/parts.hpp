/// The parts (modules) of a node that make service calls, and their shell commands.
#pragma once

#include "actors/parts/command.hpp"
#include "actors/parts/part.hpp"

namespace troupe::router {

/// Calls services. Publishes a `const service_client_environment*` and `external_calls_actor`.
[[nodiscard]] parts::part calls_part();

/// Lets programs outside the cluster read streams.
[[nodiscard]] parts::part streams_part();

/// Explains how providers are chosen.
[[nodiscard]] parts::part explain_part();

/// Gives the service router the routing rules and call settings that operators have set.
[[nodiscard]] parts::part call_policy_part();

/// Changes how the calls of a service or method are made.
[[nodiscard]] parts::command service_command();

/// Controls single providers.
[[nodiscard]] parts::command provider_command();

} // namespace troupe::router
