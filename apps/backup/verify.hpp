/// Checks a backup without a cluster, and finds out which of its shards has which hash slot.
#pragma once

#include "apps/backup/manifest.hpp"
#include "storage/model/slot_ownership.hpp"

#include <map>
#include <optional>
#include <string>
#include <vector>

namespace troupe::apps::backup {

/// For each slot, the shard to restore its rows from. None: no shard has the slot.
using slot_sources = std::vector<std::optional<shard_id>>;

/// Chooses the shard for each slot. At the end of a slot migration two shards own the slot, and the
/// target wins: it has the higher versions and all rows. Before that, the source has all rows, even
/// if it has stopped serving the slot.
[[nodiscard]] slot_sources
sources_of(const std::map<shard_id, storage::slot_ownership>& ownerships);

/// Returns the slots that no shard has.
[[nodiscard]] std::vector<storage::slot_range> slots_without(const slot_sources& x);

/// The slots that each shard of a backup owns, as read from the shards' databases.
struct shard_contents {
  std::map<shard_id, storage::slot_ownership> ownerships; ///< Not shard 0 (metadata).
  bool is_half_restored = false; ///< The backup was taken during an unfinished restore.
};

/// Reads the database of each shard, verifies its checksums, and compares its log position with
/// `listed`.
[[nodiscard]] expected<shard_contents>
check_shards(const std::string& directory, const std::vector<listed_shard>& listed);

struct verified_backup {
  manifest listed; ///< The backup's table of contents.
  std::string id;  ///< The SHA-256 of the manifest, or of the list in a repository.
  slot_sources sources;
  std::string directory; ///< Contains the databases of the shards.
  std::string origin;    ///< Names the backup in the cluster's event log and alerts.
};

/// Checks all files of a backup against its manifest, read-only. An error names the wrong file.
[[nodiscard]] expected<verified_backup> verify(const std::string& directory);

/// Prints warnings if the backup is incomplete, or its shards were copied at different moments.
void warn_of_limits(const manifest& x);

} // namespace troupe::apps::backup
