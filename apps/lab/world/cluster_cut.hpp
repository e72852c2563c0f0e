/// The copies of all shards that one cut of a simulated cluster has made, and checks of their rows.
#pragma once

#include "apps/backup/verify.hpp"
#include "router/backups/entry_restore.hpp"
#include "storage/store/memory_store.hpp"

#include <map>
#include <memory>
#include <string>

namespace troupe::lab {

struct cluster_cut {
  std::map<shard_id, std::shared_ptr<const storage::memory_store>> shards;
  std::map<shard_id, storage::slot_ownership> ownerships; ///< Without the catalog.
  apps::backup::slot_sources sources;

  [[nodiscard]] const storage::row_view& rows_of(slot in) const;

  /// Returns the bytes of a row of `space::app`; empty if there is none.
  [[nodiscard]] std::string bytes_of(slot in, std::string_view key) const;

  /// Returns the entries of the catalog, without those that begin with "lab/": they are of no kind.
  [[nodiscard]] router::backup_entries entries() const;

  /// Says in words why not each slot is there exactly once; empty if it is. At the end of a move,
  /// the source still has the frozen slot, which does not count.
  [[nodiscard]] std::string fault_of_slots() const;
};

/// Says in words how `restored` differs from what the restore of `backup` must make of `closed`;
/// empty if it does not. It has each value of the backup, and the others of `closed`, except for
/// the rows of entities and databases that the backup has.
[[nodiscard]] std::string fault_of_restore(
  const cluster_cut& backup, const cluster_cut& closed, const cluster_cut& restored);

} // namespace troupe::lab
