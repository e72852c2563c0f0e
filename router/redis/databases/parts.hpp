/// The parts of a node that make up the Redis port.
#pragma once

#include "actors/parts/part.hpp"

namespace troupe::router::redis {

/// Publishes the `database_directory`, and answers rpcs about it.
[[nodiscard]] parts::part redis_databases_part();

/// Puts a `script_feature*` and a `script_log*` in the locator.
[[nodiscard]] parts::part redis_scripts_part();

/// Publishes a `pubsub_hub*`, the same object as a `note_reader*`, and a `pubsub_feature*`.
[[nodiscard]] parts::part pubsub_part();

/// Serves Redis clients, and the shell commands `get`, `set` and `del`. Publishes the evaluator
/// of Redis commands.
[[nodiscard]] parts::part redis_part();

/// Passes the commands of `troupe redis` on to the masters, and keeps the record of an import.
[[nodiscard]] parts::part redis_import_part();

/// Publishes `keyspace_source*`, and has the shell command `redis`.
[[nodiscard]] parts::part redis_statistics_part();

} // namespace troupe::router::redis
