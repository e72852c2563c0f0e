/// The shell commands `service` and `provider`. They change texts in the catalog, so that all
/// nodes apply them, also after a restart.
#pragma once

#include "actors/parts/command.hpp"

namespace troupe::router {

/// Changes how the calls of a service or method are made.
[[nodiscard]] parts::command service_command();

/// Controls single providers.
[[nodiscard]] parts::command provider_command();

} // namespace troupe::router
