/// The manifest (*list*) of an incremental backup in an object store, and the index of each shard's
/// objects, with their JSON forms. docs/internals/formats/repository.md describes them.
#pragma once

#include "storage/model/record.hpp"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::storage {

/// Identifies a backup in progress. Each process that uploads for the backup needs this.
struct backup_run {
  std::string cluster_id{};
  std::string name{};   ///< "000007-20270131T060000Z-5f3a9c1e"
  std::string parent{}; ///< The backup whose objects it uses. Empty: none.
};

/// The manifest's entry for one uploaded shard.
struct stored_shard {
  shard_id shard{};
  position at{};                   ///< The log position of its snapshot.
  std::vector<slot_range> slots{}; ///< The hash slots that it owns.
  std::uint64_t row_count = 0;
  std::string rows_sha256{};
  std::string index_sha256{}; ///< Checksum of the object that lists its other objects.
  std::uint64_t bytes = 0;    ///< Size of all objects that it needs.
  std::uint64_t uploaded_bytes = 0; ///< Size of those that this backup has added.

  friend bool operator==(const stored_shard&, const stored_shard&) = default;
};

struct backup_list {
  std::string name{};       ///< `commit_backup` sets it.
  std::string cluster_id{}; ///< `commit_backup` sets it.
  std::string cluster_name{};
  std::uint64_t time_ms = 0; ///< Time of the snapshot, since 1970.
  std::string version{};     ///< Version of the program that has written it.
  bool one_cut = true;       ///< All shards form one consistent snapshot.
  bool partial = false;      ///< May lack the metadata shard, and hash slots.
  std::vector<stored_shard> shards{};
  std::string cluster_key{}; ///< The id of the cluster key. Empty: none or unknown.

  [[nodiscard]] std::uint64_t bytes() const;
  [[nodiscard]] std::uint64_t uploaded_bytes() const;
  [[nodiscard]] std::vector<slot_range> missing_slots() const;

  friend bool operator==(const backup_list&, const backup_list&) = default;
};

/// JSON of some 300 bytes, for the node that commits the backup.
[[nodiscard]] std::string to_text(const stored_shard& x);
[[nodiscard]] expected<stored_shard> parse_stored_shard(std::string_view text);

[[nodiscard]] std::string to_text(const backup_list& x);

/// Fails with ec::corrupt, or with ec::version_mismatch for a later format.
[[nodiscard]] expected<backup_list> parse_backup_list(std::string_view text);

/// One uploaded object with some of a shard's rows or digests.
struct stored_piece {
  std::string sha256;      ///< Checksum of its content.
  std::uint64_t bytes = 0; ///< Size of its object.
};

/// One increment: the rows that differ from the older layers, and the deletions.
struct row_layer {
  std::string backup{};          ///< The backup that uploaded the layer.
  std::uint64_t plain_bytes = 0; ///< Size of the content of `rows`.
  std::vector<stored_piece> rows{};

  /// The same entries with a hash for each value. The next backup downloads only these.
  std::vector<stored_piece> digests{};
};

/// Lists the objects that have the rows of one shard in one backup.
struct shard_index {
  std::uint64_t live_bytes = 0;    ///< The `plain_bytes` of one layer with all rows.
  std::vector<row_layer> layers{}; ///< The oldest first.
};

[[nodiscard]] std::string to_text(const shard_index& x);
[[nodiscard]] expected<shard_index> parse_shard_index(std::string_view text);

} // namespace troupe::storage
