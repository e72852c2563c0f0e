/// Runs a node as a process, with real threads, sockets, files and signals.
#pragma once

#include "actors/base/config_set.hpp"
#include "apps/node/service_environment.hpp"

namespace troupe::apps {

/// Runs a node with the services that `services` creates. Returns when the node has left
/// its cluster or cannot continue.
///
/// On SIGINT or SIGTERM the node leaves its cluster; a second signal ends the process at
/// once. Errors that a person must solve are printed to stderr. Returns the exit code of
/// the process (`exit_codes.hpp`).
/// @pre `validate(config)` returns none. Called once per process, from the main thread,
/// before other threads are started.
[[nodiscard]] int run_node(const config_set& config, service_maker services);

} // namespace troupe::apps
