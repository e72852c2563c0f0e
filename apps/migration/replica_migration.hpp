/// Creates a replica of today with the store, the log and the vote of one of 7d9aa6a.
#pragma once

#include "apps/migration/tools.hpp"

#include <cstdint>
#include <string>

namespace troupe::migration {

/// Returns how much disk space the new replica may need. `from` is the old one's directory.
/// Reads its whole log.
[[nodiscard]] expected<std::uint64_t>
bytes_needed_for(const migration_tools& tools, const std::string& from, shard_id shard);

/// Creates `who`, durably. Damage of the old replica is no error: the new one gets all that
/// can be read, and is marked as damaged, so that it does not vote and the shard replaces it.
/// @pre the replica does not exist.
[[nodiscard]] error migrate_replica(
  const migration_tools& tools, const storage::node_log_ptr& log, const std::string& from,
  const storage::identity& who);

} // namespace troupe::migration
