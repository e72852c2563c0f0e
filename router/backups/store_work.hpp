/// The steps of a scheduled backup that use local files or the object store. All of them block.
/// Each step reads the key and the credentials again, so they can be replaced while the node runs.
#pragma once

#include "actors/fetch/web_client.hpp"
#include "router/backups/backup_config.hpp"
#include "router/backups/coordinator.hpp"

#include <map>
#include <string>

namespace troupe::router {

/// Builds the schedule and time limits from the settings. Reads the time zone from disk.
[[nodiscard]] expected<backup_plan> plan_of(const backup_config& x);

/// Checks that the files named in the settings can be read. Sends no request to S3, so that a node
/// can start during an S3 outage.
[[nodiscard]] error check_backup_files(const backup_config& x);

/// Fails if the copy of the metadata shard at `path` lists a shard that the snapshot `cut` lacks.
[[nodiscard]] error
check_cut_has_all_shards(const std::string& path, const std::vector<shard_id>& cut);

/// What must be equal on all nodes, by the names of the settings. It has no secret.
using shared_settings = std::map<std::string, std::string>;

struct store_work { ///< Order of calls: begin, upload, verify, commit, prune.
  backup_config config;
  actors::cancellation is_cancelled{};

  /// Returns this node's values, with the id of the encryption key in place of its file.
  [[nodiscard]] expected<shared_settings> settings() const;

  /// Marks a new or resumed backup of this cluster id as running. `unique` is a random number.
  [[nodiscard]] expected<storage::backup_run> begin(
    const std::string& cluster, const backup_coordinator::begin_run& x, wall_point now,
    std::uint32_t unique) const;

  /// Uploads the first shard of `order`, whose copy is in `path`. Errors are in the report.
  [[nodiscard]] upload_report
  upload(const upload_order& order, const std::string& path) const;

  /// Downloads and checks the uploads, if `config.verify`. Returns the damage found in backups.
  [[nodiscard]] expected<storage::series_damage>
  verify(const backup_coordinator::verify_run& x) const;

  /// Completes the backup: adds the time and the shards to its manifest `list`, and stores that.
  [[nodiscard]] expected<kept_backup>
  commit(const backup_coordinator::commit_run& x, storage::backup_list list) const;

  /// Deletes the backups beyond `config.keep`, unless `step.keeps_all`, and lists the rest.
  [[nodiscard]] expected<pruned_store>
  prune(const backup_coordinator::prune_store& step) const;
};

} // namespace troupe::router
