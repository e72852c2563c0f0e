/// Creates, opens and removes the files of a shard's replica, and detects when they were lost.
///
/// A replica that has lost its files must not look like one that is just being created, because it
/// would vote again in epochs in which it has voted. So the node's file REPLICAS lists it as
/// `creating` before anything else is written, and as `created` before it may vote. If something is
/// missing after that, it is damaged, and never created again. A replica that was removed stays in
/// the list as `removed`, because a late message may still name it as a member. REPLICAS is beside
/// the directory of the shards, so that it remains when somebody deletes that directory.
///
/// The Raft records, the epoch (term) and the vote are in the write-ahead log that a node's
/// replicas share. The directory `shard-<shard>-<replica>/` contains `IDENT` (the replica's ids),
/// `lost+found/` (truncated records) and the *store* (the database of applied records).
/// docs/internals/formats/node-log.md describes the files.
#pragma once

#include "actors/base/disk.hpp"
#include "storage/log/node_log.hpp"
#include "storage/model/shard_config.hpp"
#include "storage/model/storage_wire.hpp"

#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace troupe::storage {

/// The initial log of a new shard; the same bytes on each of its first replicas.
struct founding {
  shard_config config;           ///< Record 1 of epoch 1.
  std::vector<slot_range> slots; ///< Record 2: the shard's hash slots, if any.

  friend bool operator==(const founding&, const founding&) = default;
};

/// Creates a replica, durably, or finishes one that a crash has left incomplete. Changes nothing if
/// it exists. Without a founding, the replica joins a shard that exists: its log is empty. Fails
/// with `ec::invalid_argument` if the founding does not name this replica on `node`, with
/// `ec::wrong_state` if the replica was removed, and with `ec::corrupt` if it was created once and
/// its files are gone.
[[nodiscard]] error create_replica(
  disk& files, const node_log_ptr& log, const std::string& shards_directory,
  const node_id& node, const identity& who, const std::optional<founding>& with);

/// Removes a replica for ever, durably, or finishes that after a crash. Only its directory remains,
/// because its store may still be open. Call `remove_directory` afterwards, and at each start.
[[nodiscard]] error remove_replica(
  disk& files, const node_log_ptr& log, const std::string& shards_directory,
  const identity& who);

/// Removes the directory of a replica that was removed. Records in `lost+found` remain: they
/// may be nowhere else.
[[nodiscard]] error remove_directory(disk& files, const std::string& replica_directory);

/// The directory of a replica, which `create_replica` makes.
[[nodiscard]] std::string
replica_directory(const std::string& shards_directory, const identity& who);

/// Fails with `ec::corrupt` if the directory is not that of `who`, or has lost its file IDENT,
/// and with `ec::version_mismatch` if another version of troupe has written it.
[[nodiscard]] error
check_identity(disk& files, const std::string& directory, const identity& who);

/// Rewrites IDENT and lists the replica as `created`, when an operator accepts a loss of data.
[[nodiscard]] error
restore_identity(disk& files, const std::string& shards_directory, const identity& who);

/// The replicas that have a directory, whatever REPLICAS says.
[[nodiscard]] expected<std::vector<log_key>>
list_replica_directories(disk& files, const std::string& shards_directory);

/// The replicas that the node has, had, or had begun to create.
[[nodiscard]] expected<std::vector<replica_entry>>
list_replicas(disk& files, const std::string& shards_directory);

/// The files of one replica. Its changes of the log are durable after `node_log::sync`.
///
/// Not thread-safe, like the log. Errors of its changes are final: the process must end.
class replica_files {
public:
  /// Opens what `create_replica` has created. Fails with `ec::not_found` if REPLICAS does
  /// not list the replica as `created`. Fails with `ec::corrupt` if it does, but files are
  /// missing, damaged or of another replica. Then the replica must be quarantined. Fails
  /// with `ec::version_mismatch` if another version of troupe has written them.
  /// @pre `files` outlives the result.
  [[nodiscard]] static expected<std::unique_ptr<replica_files>> open(
    disk& files, const node_log_ptr& log, const std::string& shards_directory,
    const identity& who);

  [[nodiscard]] const log_key& key() const { return key_; }
  [[nodiscard]] const log_index& records() const { return own().records; }

  /// The last record, and the epoch and vote, that are synced to disk.
  [[nodiscard]] lsn durable() const { return own().durable; }
  [[nodiscard]] const hard_state& durable_hard() const { return own().durable_hard; }

  /// These forward to the node's log. `save` stores epoch and vote. `release` allows deleting the
  /// records up to `last`; `release_if_full` allows that only if the log is too large.
  void save(const hard_state& state) { log_->save(key_, state); }
  void append(std::span<const record_ptr> records) { log_->append(key_, records); }
  void release(lsn last) { log_->release(key_, last); }
  void release_if_full(lsn last) { log_->release_if_full(key_, last); }

  /// The store that belongs to the log.
  [[nodiscard]] store_number store() const { return own().store; }

  /// Switches to the snapshot `store`, which has everything up to `at`. Saves the records after
  /// `common` in `lost+found`, removes all records, and continues the log after `at`.
  [[nodiscard]] error
  install(store_number store, const position& at, lsn common, wall_point now = {});

  /// Copies the records from `first` on to `lost+found`, dated `now`. They stay in the log.
  [[nodiscard]] error save_lost(lsn first, wall_point now);

  /// Copies the records behind `common` to `lost+found`. If only the store has some of them,
  /// `remove_directory` will keep the store.
  [[nodiscard]] error save_diverged(lsn common, wall_point now);

  /// Saves the records after `last` in `lost+found` with the time `now`, then truncates the log.
  [[nodiscard]] error truncate_after(lsn last, wall_point now = {});

  /// Reads records from `first` on, up to about `bytes_max` bytes. See `node_log::read`.
  [[nodiscard]] expected<std::vector<record_ptr>>
  read(lsn first, std::size_t bytes_max) const {
    return log_->read(key_, first, bytes_max);
  }

  /// Returns the records that were saved in `lost+found`. See `read_lost_records`.
  [[nodiscard]] expected<std::vector<record_ptr>> lost() const;

private:
  replica_files(disk& files, node_log_ptr log, std::string path, const log_key& key)
      : files_{&files}, log_{std::move(log)}, directory_{std::move(path)}, key_{key} {}

  /// The log always has the replica, or `open` would have failed.
  [[nodiscard]] const replica_log& own() const { return **log_->find(key_); }

  disk* files_;
  node_log_ptr log_;
  std::string directory_;
  log_key key_;
};

} // namespace troupe::storage
