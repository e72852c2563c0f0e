/// The files of a backup: their checksums, and how they become durable. All functions block.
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

/// Succeeds if `path` does not exist.
[[nodiscard]] error remove_tree(const std::string& path);

/// Calls `use` with a new private directory in TMPDIR, and removes that afterwards, also if this
/// process is killed. Removes those that a crash of the machine has left.
/// @param place replaces TMPDIR unless it is empty
[[nodiscard]] error with_scratch_directory(
  const std::function<error(const std::string&)>& use, const std::string& place = {});

/// Returns the absolute path, for the journal and for alerts.
[[nodiscard]] std::string full_path(const std::string& path);

/// Completes a backup: lists the files of its shards in `x`, and makes them private and durable.
/// Then writes the manifest.
[[nodiscard]] error seal(const std::string& directory, manifest& x);

} // namespace troupe::apps::backup
