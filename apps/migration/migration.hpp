/// Converts a node's data directory from the format of release 0.1 (commit 7d9aa6a) to today's.
///
/// 1. Check that the disk has room for a second copy of the data.
/// 2. Mark the directory as being migrated. No earlier release starts on it then: it would
///    find no replicas, create empty ones, and vote with them.
/// 3. Rename `REPLICAS` and `shards` to `*.7d9aa6a`. They are only read from then on.
/// 4. Create each replica again, with the functions that a node creates replicas with.
/// 5. Restore the mark.
///
/// A start that finds the mark deletes what step 4 has written, and repeats it. Nothing of
/// that was ever used, because the node starts only after step 5.
#pragma once

#include "actors/base/disk.hpp"
#include "actors/base/log.hpp"
#include "apps/migration/conversion.hpp"
#include "storage/log/node_log.hpp"

#include <functional>
#include <string>

namespace troupe::migration {

/// What a migration works with.
struct migration_tools {
  disk* files = nullptr;               ///< Its root is the data directory.
  storage::node_log_config log_config; ///< For the new write-ahead log.

  /// Converts the store `from` into `to` (paths in `files`). Returns its last applied log position.
  std::function<expected<storage::position>(
    const std::string& from, const std::string& to, conversion& rules)>
    migrate_store;

  /// Called after every few megabytes. Its error interrupts the migration.
  std::function<error()> go_on = [] { return error{}; };

  logger log{};
};

/// The names under which the old shard folder and replica list remain after step 3.
inline constexpr auto old_shards_name = "shards.7d9aa6a";
inline constexpr auto old_list_name = "REPLICAS.7d9aa6a";

/// Whether the directory is of 7d9aa6a, or its migration was interrupted. Changes nothing.
[[nodiscard]] expected<bool> needs_migration(disk& files);

/// Runs the steps above. Fails with `ec::too_large` if disk space is short, and leaves the old
/// files unchanged. After any error, another call continues.
/// @pre `needs_migration`, and the directory is locked.
[[nodiscard]] error migrate(const migration_tools& tools);

} // namespace troupe::migration
