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
/// if it has frozen the slot.
[[nodiscard]] slot_sources
sources_of(const std::map<shard_id, storage::slot_ownership>& ownerships);

[[nodiscard]] std::vector<storage::slot_range> slots_without(const slot_sources& x);

/// What the databases of a backup say about themselves.
struct shard_contents {
  std::map<shard_id, storage::slot_ownership> ownerships; ///< Without the catalog.
  bool is_half_restored = false; ///< A restore to the cluster had not ended.
};

/// Reads the database of each shard, verifies its checksums, and compares its log position with
/// `listed`.
[[nodiscard]] expected<shard_contents>
check_shards(const std::string& directory, const std::vector<listed_shard>& listed);

struct verified_backup {
  manifest listed;
  std::string id; ///< The SHA-256 of the manifest, or of the list in a repository.
  slot_sources sources;
  std::string directory; ///< Contains the databases of the shards.
  std::string origin;    ///< Names the backup in the journal and in alerts.
};

/// Reads all files, and changes none. An error names the file that is wrong.
[[nodiscard]] expected<verified_backup> verify(const std::string& directory);

/// Tells the user if the backup lacks something, or is not of one moment.
void warn_of_limits(const manifest& x);

} // namespace troupe::apps::backup
