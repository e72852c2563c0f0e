/// File helpers of `troupe backup`: checksums, temporary directories, syncing. All functions block.
#pragma once

#include "apps/backup/manifest.hpp"
#include "apps/backup/progress.hpp"
#include "storage/objects/sha256.hpp"

#include <functional>
#include <string>
#include <vector>

namespace troupe::apps::backup {

using storage::sha256_of;

/// Returns the SHA-256 of a file, and adds its size to the progress display `shown`.
[[nodiscard]] expected<std::string>
sha256_of_file(const std::string& path, progress& shown);

/// Returns the names in a directory, ascending.
[[nodiscard]] expected<std::vector<std::string>> names_in(const std::string& directory);

/// Returns the files in a directory with their sizes, but without checksums.
[[nodiscard]] expected<std::vector<listed_file>> files_in(const std::string& directory);

/// Removes `path` recursively. Succeeds if it does not exist.
[[nodiscard]] error remove_tree(const std::string& path);

/// Calls `use` with a new private directory in TMPDIR, and removes the directory afterwards, even
/// if this process is killed. Also removes directories that a crash of the machine has left.
/// @param place replaces TMPDIR unless it is empty
[[nodiscard]] error with_scratch_directory(
  const std::function<error(const std::string&)>& use, const std::string& place = {});

/// Returns the absolute path, which names a backup in the cluster's event log and in alerts.
[[nodiscard]] std::string full_path(const std::string& path);

/// Completes the backup in `directory`: records its files and their checksums in `x`, restricts the
/// files to their owner and syncs them. Then writes `x` as the manifest, `backup.json`. `x.shards`
/// must list the shards already.
[[nodiscard]] error seal(const std::string& directory, manifest& x);

} // namespace troupe::apps::backup
