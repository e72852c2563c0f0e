/// Names, reads and writes the objects of a *series*: the backups of one cluster with one key, in
/// their own folder of an object store. A *list* is the manifest that completes a backup, a *mark*
/// is an object that flags a backup's state, and a *piece* is a chunk of a shard's data.
#pragma once

#include "storage/repository/backup_list.hpp"
#include "storage/repository/repository.hpp"

#include <chrono>
#include <compare>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::storage {

/// A backup that has run for so long is taken for dead.
inline constexpr auto running_time_max = std::chrono::hours{24};

/// Backups are ordered by their numbers, so a wrong clock does not make an old one the newest.
struct backup_name {
  std::uint64_t number = 0; ///< One more than that of the newest backup at its beginning.
  wall_point begun_at{};
  std::string text{};

  friend bool operator<(const backup_name& a, const backup_name& b) {
    return a.number != b.number ? a.number < b.number : a.text < b.text;
  }
};

/// Makes a name like "000007-20270131T060000Z-5f3a9c1e". The last part is `unique`, a random value.
[[nodiscard]] backup_name
make_backup_name(std::uint64_t number, wall_point now, std::uint32_t unique);
[[nodiscard]] std::optional<backup_name> parse_backup_name(std::string_view text);

[[nodiscard]] bool
has_name(const std::vector<backup_name>& names, const std::string& text);

/// The backups of a series by state, each in ascending order.
struct series_lists {
  std::vector<backup_name> complete{};
  std::vector<backup_name> abandoned{}; ///< A list with such a name does not count.
  std::vector<backup_name> damaged{};   ///< As `verify_series` has found.

  [[nodiscard]] std::uint64_t newest_number() const {
    return complete.empty() ? 0 : complete.back().number;
  }
};

/// Sizes in bytes, by object name.
using object_sizes = std::map<std::string, std::uint64_t>;

class series {
public:
  /// @pre `in` outlives the object.
  series(const repository& in, const std::string& cluster_id, const std::string& key_id)
      : in_{&in}, folder_{cluster_id + "-" + key_id} {}

  series(const repository& in, const std::string& cluster_id)
      : series{in, cluster_id, in.key.id()} {}

  [[nodiscard]] const repository& in() const { return *in_; }

  // -- Names of objects --

  [[nodiscard]] std::string list_of(const std::string& backup) const;
  [[nodiscard]] std::string running_mark_of(const std::string& backup) const;
  [[nodiscard]] std::string abandoned_mark_of(const std::string& backup) const;
  [[nodiscard]] std::string damaged_mark_of(const std::string& backup) const;
  /// Names the object that records the progress of a shard's upload, so that a retry can resume.
  [[nodiscard]] std::string
  checkpoint_of(const std::string& backup, shard_id shard) const;
  [[nodiscard]] std::string pieces_folder() const { return folder_ + "/objects"; }
  [[nodiscard]] std::string pieces_folder(const std::string& backup) const;
  [[nodiscard]] std::string
  pieces_folder(const std::string& backup, shard_id shard) const;
  [[nodiscard]] std::string
  piece_of(const std::string& backup, shard_id shard, const std::string& sha256) const;

  /// Returns the names and sizes of all pieces that the index `x` refers to.
  [[nodiscard]] object_sizes pieces_of(const shard_index& x, shard_id shard) const;

  // -- Objects --

  /// Encrypts and stores `content`. Returns the size of the stored object.
  [[nodiscard]] expected<std::uint64_t>
  write(const std::string& name, std::string_view content) const;

  /// Downloads and decrypts an object. Fails with ec::corrupt if it is missing or damaged in
  /// several attempts, or is unreadable although the store answers other requests.
  [[nodiscard]] expected<std::string> read(const std::string& name) const;
  /// Like `read`, but also fails with ec::corrupt unless the content has the checksum `sha256`.
  [[nodiscard]] expected<std::string>
  read_piece(const std::string& backup, shard_id shard, const std::string& sha256) const;
  [[nodiscard]] expected<backup_list> read_list(const std::string& backup) const;
  [[nodiscard]] expected<shard_index>
  read_index(const std::string& backup, const stored_shard& x) const;

  [[nodiscard]] expected<object_sizes> sizes_in(const std::string& folder) const;

  /// Fails with ec::corrupt unless `present` has each of `needed` with its size.
  [[nodiscard]] error
  check_present(const object_sizes& needed, const object_sizes& present) const;

  /// Fails with ec::cancelled if the repository is cancelled.
  [[nodiscard]] error check_wanted() const;

  // -- Backups --

  [[nodiscard]] expected<series_lists> lists() const;
  [[nodiscard]] expected<std::vector<backup_name>> running() const;

  /// Fails with ec::not_found unless the backup has the mark of a running one.
  [[nodiscard]] error check_running(const std::string& backup) const;

  /// Ends a running backup. Unless it has its list already, it will never be listed. Returns the
  /// lists as of a moment after its end.
  [[nodiscard]] expected<series_lists> withdraw(const std::string& backup) const;

private:
  [[nodiscard]] expected<std::string> read_once(const std::string& name) const;
  [[nodiscard]] error about(const std::string& name, const error& why) const;

  const repository* in_;
  std::string folder_;
};

/// Whether the error concerns the content of an object, rather than access to the store.
[[nodiscard]] inline bool is_damage(const error& why) {
  return why == ec::corrupt || why == ec::version_mismatch;
}

} // namespace troupe::storage
