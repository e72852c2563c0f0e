/// Encrypted, incremental backups in an object store. A backup is *listed*, and so exists, once its
/// manifest (*list*) is written. A *copy* is a RocksDB checkpoint of one shard.
///
/// A backup stores rows, not the files of RocksDB. So it uploads only the rows that have changed,
/// whichever replica has made the copy, and whatever RocksDB has compacted.
///
/// One process calls `begin_backup`. Any processes call `upload_copy`, once for each shard or more
/// often. Then one calls `verify_series`, `commit_backup` and `prune_backups`, or else
/// `abandon_backup`. Backups and prunings may overlap, and may end at any step.
///
/// All functions block. Each thread needs its own `repository`.
#pragma once

#include "actors/base/time.hpp"
#include "storage/objects/object_store.hpp"
#include "storage/repository/backup_key.hpp"
#include "storage/repository/backup_list.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace troupe::storage {

struct repository {
  std::shared_ptr<object_store> store;
  backup_key key;
  actors::cancellation is_cancelled{}; ///< Makes functions fail with ec::cancelled.

  /// Rows are uploaded in pieces of this size. An upload holds at most 20 of them in memory.
  std::size_t piece_bytes = std::size_t{2} << 20;
};

/// Reads the key and the credentials, but does not use the store yet.
[[nodiscard]] expected<repository> open_repository(
  const object_store_settings& where, const std::string& key_file,
  actors::cancellation is_cancelled = {});

/// Marks a backup as running, so that no pruning removes what it needs. `unique` is a random
/// number. A backup that `is_full` uses no object of earlier ones.
[[nodiscard]] expected<backup_run> begin_backup(
  const repository& in, const std::string& cluster_id, wall_point now,
  std::uint32_t unique, bool is_full = false);

/// Continues the backup `failed`, so that its uploads count. Begins a new one if that is no longer
/// possible, and then abandons `failed`. The other parameters are those of `begin_backup`.
/// @pre `failed` is never passed to `commit_backup`: its late list would replace the new one.
[[nodiscard]] expected<backup_run> resume_backup(
  const repository& in, const backup_run& failed, wall_point now, std::uint32_t unique,
  bool is_full = false);

/// Uploads the rows of the RocksDB copy in the local directory `path` that differ from the parent
/// backup. It uploads all rows if objects of the parent are missing or unreadable. Fails with
/// ec::not_found, before it writes, if the store does not have the mark of the running backup.
/// ec::corrupt means that the copy is damaged. A further call, also with a later copy, builds on
/// what this one has uploaded.
[[nodiscard]] expected<stored_shard> upload_copy(
  const repository& to, const backup_run& run, shard_id shard, const std::string& path);

/// The result of `verify_series`. A *series* is the backups of one cluster with one key.
struct series_damage {
  /// The listed backups that are damaged, the oldest first.
  std::vector<std::string> backups{};
  error first{};           ///< Names a damaged object.
  bool spoils_run = false; ///< The running backup must be abandoned.
};

/// Downloads and checks all of a running backup, and one listed backup, chosen at random. If there
/// is damage, it checks all listed ones and marks the damaged ones. No backup builds on these, and
/// a pruning does not count them.
[[nodiscard]] expected<series_damage> verify_series(
  const repository& in, const backup_run& run, const std::vector<stored_shard>& shards);

/// Checks that `list` has the metadata shard and all hash slots, and that the store has all
/// objects. Then writes the list, which makes the backup exist. The call may be repeated.
[[nodiscard]] error
commit_backup(const repository& in, const backup_run& run, backup_list list);

/// Ends a backup that has failed, and removes its objects. Otherwise a pruning does that, a day
/// after its beginning. A list that arrives later does not count. It may be called at any later
/// time, and harms no backup that was committed. It needs no `run.parent`.
[[nodiscard]] error abandon_backup(const repository& in, const backup_run& run);

struct pruning {
  std::vector<std::string> removed_backups{};
  std::size_t kept_count = 0;
  std::uint64_t freed_bytes = 0;
};

/// Removes all but the `keep` newest backups of the cluster and key of `done`, and the objects that
/// no listed or running backup needs. Removes nothing unless `done` was committed.
/// @pre `keep` is at least 1.
[[nodiscard]] expected<pruning>
prune_backups(const repository& in, const backup_run& done, std::size_t keep);

struct found_backup {
  std::string name;
  std::string cluster_id;
  std::string key_id;
  std::optional<backup_list> list{};
  error failure{}; ///< Why there is no `list`: ec::unauthorized if it has another key.
  bool is_damaged = false; ///< As `verify_series` has found.
};

/// Returns the backups of a cluster, or of all if `cluster_id` is empty. Those of one cluster and
/// key follow each other, the oldest first.
[[nodiscard]] expected<std::vector<found_backup>>
find_backups(const repository& in, const std::string& cluster_id = {});

/// Called with the size of each object that was read.
using download_progress = std::function<void(std::uint64_t)>;

/// Downloads and checks all rows of a shard, without a disk. An error names the object.
[[nodiscard]] error verify_shard(
  const repository& in, const backup_list& of, const stored_shard& shard,
  const download_progress& progress = {});

/// Downloads and checks all rows of a shard, and writes them to a new RocksDB database in `path`.
[[nodiscard]] error download_copy(
  const repository& from, const backup_list& of, const stored_shard& shard,
  const std::string& path, const download_progress& progress = {});

} // namespace troupe::storage
