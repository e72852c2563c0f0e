/// A status report of a shard's replica, for operators and other actors. *Master*, *slave*, *epoch*
/// and *Beat* are Raft's leader, follower, term and heartbeat. CONFIG is the membership record.
#pragma once

#include "actors/base/time.hpp"
#include "storage/model/copy_protocol.hpp"
#include "storage/model/hard_state.hpp"
#include "storage/model/record.hpp"
#include "storage/model/shard_config.hpp"

#include <optional>
#include <string>
#include <vector>

namespace troupe::storage {

class replica;

/// A replica as the master sees it.
struct peer_status {
  replica_id replica;
  node_id node;
  replica_role role = replica_role::slave;
  bool voter = false;
  lsn durable; ///< Index of the last record on its disk.
  lsn applied;
  bool heard = false; ///< Has answered the master in this epoch.
};

/// The master of an epoch. A replica knows it from the first Beat, before the master has committed
/// anything. An epoch has one master at most, so every replica that names one is right.
struct shard_master {
  epoch at;
  node_id node;
  troupe::incarnation incarnation; ///< Counts the starts of that node.

  friend bool operator==(const shard_master&, const shard_master&) = default;
};

/// A replica as it sees itself.
struct replica_status {
  shard_id shard;
  replica_id replica;
  epoch at;
  replica_role role = replica_role::slave;
  bool announced = false;   ///< Master, and the first record of its epoch is committed.
  bool quarantined = false; ///< Out of service; see `damage`.
  std::optional<replica_id> master;    ///< As far as the replica knows.
  std::optional<shard_master> follows; ///< The master's node, maybe the own one.
  lsn end;                             ///< Index of the log's last record.
  epoch end_epoch{};                   ///< Epoch of the record `end`.
  lsn durable;
  lsn commit;
  lsn applied;
  std::vector<slot_range> slots; ///< The hash slots that the shard owns.
  std::uint32_t format = 0;      ///< The version of the shard's log format.
  std::vector<member> members; ///< Members of the last committed CONFIG, as of `commit`.
  bool joining = false;        ///< Has no CONFIG yet, or is a learner in it.
  bool copying = false;        ///< Is receiving a snapshot of the database.
  bool waits = false;          ///< An operator must let it rejoin.
  std::string damage{};        ///< Why it is quarantined.
  bool outdated = false;       ///< Quarantined because a later version wrote its log.
  std::vector<peer_status> peers;        ///< All members; only from a master.
  std::optional<copy_progress> resync{}; ///< While a copy of another store is fetched.
  std::optional<duration> age{};         ///< Age of the rows of a slave, if it is known.
  /// Only from a master: the slaves that avoid becoming master.
  std::vector<replica_id> reluctant{};
  bool rolled_back = false; ///< It is quarantined because its disk has lost data.
  /// The first epoch in which it has heard or been a master since its node has started.
  std::optional<epoch> running_since{};
  lsn config_at{};                 ///< Index of the last CONFIG in its log.
  ack_mode ack = ack_mode::quorum; ///< The shard's default, by that CONFIG.
  lsn base{};                      ///< Index of the last record that its log has deleted.
  /// Only from a master: the slaves that have been silent or behind for a while.
  std::vector<replica_id> lagging{};
};

[[nodiscard]] replica_status status_of(const replica& x);
[[nodiscard]] const identity& identity_of(const replica& x);

/// Returns none while the replica knows no master in its epoch.
[[nodiscard]] std::optional<shard_master> master_known_to(const replica& x);

} // namespace troupe::storage
