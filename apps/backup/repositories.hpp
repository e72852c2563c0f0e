/// Uploads, lists, verifies and downloads the backups of a repository, which keeps them encrypted
/// in S3 or in a folder. An `order` is the parsed command line of `troupe backup` or `restore`.
#pragma once

#include "apps/backup/orders.hpp"
#include "apps/backup/verify.hpp"
#include "storage/repository/repository.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace troupe::apps::backup {

/// Whether the flags name a repository, and not the directory of one backup.
[[nodiscard]] bool names_repository(const order& x);

/// Returns the repository that the flags name. The config file, if any, supplies missing values.
[[nodiscard]] expected<storage::repository> repository_of(const order& x);

/// Returns the backups that `x.name` and `x.cluster` select: with `x.all` each of them, else the
/// newest. Refuses to choose between clusters, and takes a partial backup only by its name. `found`
/// is the listing of the repository; `location` names it in errors. Fails with ec::not_found if
/// none matches.
[[nodiscard]] expected<std::vector<storage::found_backup>> choose_backups(
  std::vector<storage::found_backup> found, const repository_options& x,
  const std::string& location);

/// If `to` is the cluster's own repository, asks the nodes to make the backup, and waits for it.
/// Returns the backup's listing, or nothing if this process must make the backup itself.
[[nodiscard]] expected<std::optional<storage::backup_list>>
let_cluster_back_up(const order& x, const storage::repository& to);

/// Unless the nodes make the backup, copies the data to a temporary directory, and uploads it.
[[nodiscard]] error back_up_to_repository(const order& x);

struct finished_backup {
  std::string place; ///< Where the backup is stored.
  std::uint64_t bytes = 0;
  std::optional<std::uint64_t> uploaded_bytes{}; ///< Set only for a repository.
};

/// The last step of each backup, whose shards are in `x.directory`: writes the manifest, or uploads
/// them to `x.upload_to`. Tells the user. `made` must describe the cluster and list the shards.
/// `time_ms` is the time of the snapshot since 1970, and is used only for an upload.
[[nodiscard]] expected<finished_backup>
finish_backup(const order& x, manifest& made, std::uint64_t time_ms);

/// Run `troupe backup list` and `troupe backup verify`, and print the results.
[[nodiscard]] error list_repository(const order& x);
[[nodiscard]] error verify_repository(const order& x);

/// Writes the databases of the chosen backup into the empty `directory`, and checks them.
[[nodiscard]] expected<verified_backup>
download_backup(const order& x, const std::string& directory);

} // namespace troupe::apps::backup
