/// The parts of a node that this folder has.
#pragma once

#include "actors/parts/part.hpp"

namespace troupe::router {

/// Finds the master of each key, and serves Redis clients. Publishes `data_router_actor`,
/// `data_client_actor` and the evaluator of Redis commands.
[[nodiscard]] parts::part data_part();

/// Calls services. Publishes a `const service_client_environment*` and `external_calls_actor`.
[[nodiscard]] parts::part calls_part();

/// Delivers the messages that entities have stored. Publishes `courier_actor`.
[[nodiscard]] parts::part entities_part();

/// Moves slots between shards, and adds shards.
[[nodiscard]] parts::part slots_part();
[[nodiscard]] parts::command slots_command();

/// Lists the lost records of shards, and writes their content again.
[[nodiscard]] parts::part lost_records_part();

/// Sends copies of shards to `troupe backup`, and takes the rows of `troupe restore`.
[[nodiscard]] parts::part backups_part();

/// Explains how providers are chosen.
[[nodiscard]] parts::part explain_part();

} // namespace troupe::router
