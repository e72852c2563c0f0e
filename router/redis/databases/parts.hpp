/// Declares the parts (pluggable components of a node) that make up its Redis server. A part
/// *publishes* an object by putting it in the node's service locator, where other parts find it.
#pragma once

#include "actors/parts/part.hpp"

namespace troupe::router::redis {

/// Manages the list of Redis databases. Publishes the `database_directory`; answers rpcs about it.
[[nodiscard]] parts::part redis_databases_part();

/// Adds Lua scripts. Publishes a `script_feature*` and a `script_log*`.
[[nodiscard]] parts::part redis_scripts_part();

/// Adds Pub/Sub. Publishes a `pubsub_hub*` (also as a `note_reader*`) and a `pubsub_feature*`.
[[nodiscard]] parts::part pubsub_part();

/// Serves Redis clients, and the shell commands `get`, `set` and `del`. Publishes the evaluator
/// of Redis commands.
[[nodiscard]] parts::part redis_part();

/// Forwards the commands of the import tool `troupe redis` to shards; records an import's progress.
[[nodiscard]] parts::part redis_import_part();

/// Collects statistics for INFO. Publishes `keyspace_source*`, and has the shell command `redis`.
[[nodiscard]] parts::part redis_statistics_part();

} // namespace troupe::router::redis
