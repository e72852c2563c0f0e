/// Keeps the records that a replica truncates from its log because its master lacks them. With
/// `storage.ack` "async" or "semi", clients may have been told that they were written. So they are
/// first saved in the replica's `lost+found/`, one file each, where operators can read them and
/// write their content again. docs/internals/formats/node-log.md describes the files.
#pragma once

#include "actors/base/disk.hpp"
#include "actors/base/time.hpp"
#include "storage/log/frame.hpp"
#include "storage/model/record.hpp"

#include <cstddef>
#include <cstdint>
#include <limits>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::storage {

/// This file in `lost+found/` says that only the database has some of the records.
inline constexpr auto keep_store_name = "KEEP_STORE";

/// Returns the replica that a directory with this name belongs to; none for other names.
[[nodiscard]] std::optional<log_key> replica_of_directory(std::string_view name);

// `directory` is that of one replica; `shards_directory` contains those of all replicas.

/// Writes and syncs the records' files. Call `note_lost_records` next, to sync the directory.
[[nodiscard]] error save_lost_records(
  disk& files, const std::string& directory, std::span<const record_ptr> records);

/// Notes when the records up to `last` were removed, and makes all names durable.
[[nodiscard]] error note_lost_records(
  disk& files, const std::string& directory, const position& last, wall_point now);

/// Returns all saved records of one replica, in no particular order.
[[nodiscard]] expected<std::vector<record_ptr>>
read_lost_records(disk& files, const std::string& directory);

/// Records that follow each other and were removed at the same time.
struct lost_range {
  log_key of; ///< The shard and the replica.
  position first;
  position last;
  std::uint64_t cut_ms = 0; ///< Time of removal, in ms since 1970; 0 if unknown.
  bool dismissed = false;   ///< An operator has dealt with them.
  bool is_partial = false;  ///< The replica has lost more, which only its database has.

  [[nodiscard]] std::uint64_t size() const {
    return last.seq.value() - first.seq.value() + 1;
  }
  friend bool operator==(const lost_range&, const lost_range&) = default;
};

/// Returns the lost ranges of all replicas that the node has or had, the oldest first.
[[nodiscard]] expected<std::vector<lost_range>>
list_lost_records(disk& files, const std::string& shards_directory);

/// Returns the next records of a range, from `first` on, at most `count_max`.
[[nodiscard]] expected<std::vector<record_ptr>> read_lost_range(
  disk& files, const std::string& shards_directory, const lost_range& range, lsn first,
  std::size_t count_max);

/// Returns one record. @pre the range has it.
[[nodiscard]] expected<record_ptr> read_lost_record(
  disk& files, const std::string& shards_directory, const lost_range& range, lsn seq);

/// Whether a master has made the request by itself, for example to delete expired rows.
[[nodiscard]] inline bool is_masters_own(const request_id& x) {
  return x.client.connection == std::numeric_limits<std::uint64_t>::max();
}

/// Whether the record changes data of users. Stored metrics and clean-ups do not count.
[[nodiscard]] bool changes_data(const record& x);

/// Why nobody misses a lost record.
enum class lost_fate : std::uint8_t {
  has_run,        ///< The shard has executed its request since, or it was replayed.
  unacknowledged, ///< No client was told that it is written.
};
using lost_fates = std::map<position, lost_fate>;

/// Adds fates durably. The records stay.
[[nodiscard]] error note_lost_fates(
  disk& files, const std::string& shards_directory, const log_key& of,
  const lost_fates& added);

[[nodiscard]] expected<lost_fates>
read_lost_fates(disk& files, const std::string& shards_directory, const log_key& of);

/// Counts the records that change data, and have no fate. Unreadable ones count, dismissed ones not.
[[nodiscard]] std::uint64_t
count_missed(disk& files, const std::string& shards_directory, const lost_range& range);

/// Notes that an operator has dealt with a range, durably. Its records stay.
[[nodiscard]] error dismiss_lost_range(
  disk& files, const std::string& shards_directory, const lost_range& range);

/// Returns where `shard lost export` writes a range.
[[nodiscard]] std::string
lost_export_path(const std::string& shards_directory, const lost_range& range);

} // namespace troupe::storage
