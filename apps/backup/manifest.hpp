/// The file `backup.json`, which says what a backup consists of. Only a complete backup has one.
/// docs/internals/formats/backup.md describes it.
#pragma once

#include "storage/model/record.hpp"

#include <cstdint>
#include <string>
#include <vector>

namespace troupe::apps::backup {

/// The current version of the file format. Format 1 has only the shards' numbers and log positions.
inline constexpr auto manifest_format = std::uint64_t{2};

struct listed_file {
  std::string name;
  std::uint64_t bytes = 0;
  std::string sha256; ///< In hex digits.

  friend bool operator==(const listed_file&, const listed_file&) = default;
};

struct listed_shard {
  shard_id shard;
  storage::position at; ///< The log position of the shard's snapshot.
  std::vector<listed_file> files{};

  friend bool operator==(const listed_shard&, const listed_shard&) = default;
};

struct manifest {
  std::uint64_t format = manifest_format;
  std::string time{}; ///< ISO 8601.
  std::string cluster_name{};
  std::string cluster_id{};
  std::string version{}; ///< The version of the program that wrote the backup.
  bool one_cut = false;  ///< All shards are snapshots of the same moment.
  bool partial = false;  ///< Lacks `missing_slots`, and perhaps shard 0 (metadata).
  std::vector<storage::slot_range> missing_slots{}; ///< Hash slots that no shard has.
  std::vector<listed_shard> shards{};               ///< Ascending.
  std::string cluster_key{}; ///< Id of the nodes' secret. Empty: none or unknown.

  [[nodiscard]] std::uint64_t bytes() const; ///< The total size of all files.
  [[nodiscard]] bool has(shard_id shard) const;

  friend bool operator==(const manifest&, const manifest&) = default;
};

[[nodiscard]] std::string to_json(const manifest& x);

/// Parses the JSON `text`. Fails with ec::corrupt, or with ec::version_mismatch for a later format.
[[nodiscard]] expected<manifest> parse_manifest(const std::string& text);

[[nodiscard]] std::string manifest_path(const std::string& directory);
[[nodiscard]] std::string shard_path(const std::string& directory, shard_id shard);

/// Formats ranges of hash slots: "0-99, 200".
[[nodiscard]] std::string slots_text(const std::vector<storage::slot_range>& x);

/// Returns one line for people, without a full stop.
[[nodiscard]] std::string description_of(const manifest& x);

} // namespace troupe::apps::backup
