/// The parts of a node that this folder has.
#pragma once

#include "actors/parts/part.hpp"

namespace troupe::router {

/// Calls services. Publishes a `const service_client_environment*` and `external_calls_actor`.
[[nodiscard]] parts::part calls_part();

/// Lets programs outside the cluster read streams.
[[nodiscard]] parts::part streams_part();

/// Explains how providers are chosen.
[[nodiscard]] parts::part explain_part();

} // namespace troupe::router
