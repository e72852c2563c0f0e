/// The CONFIG record: the replicas of a shard (a Raft group), and the settings they must share.
/// *Master* and *slave* are Raft's leader and follower.
/// The record is part of the shard's log. So a majority is always counted over the
/// configured replicas, not over the connected ones. The timings must be shared because a
/// master relies on the promises of the voters: lease reads would be wrong if a voter
/// kept its promise for a shorter time than the master expects.
#pragma once

#include "actors/base/error.hpp"
#include "actors/base/ids.hpp"
#include "actors/base/time.hpp"

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

namespace troupe::storage {

enum class member_role : std::uint8_t {
  voter = 1,   ///< Votes, and counts for majorities.
  learner = 2, ///< Receives the log, but does not count for majorities.
};

struct member {
  replica_id replica;
  node_id node; ///< Only this node may create the replica.
  member_role role = member_role::voter;

  friend bool operator==(const member&, const member&) = default;
};

/// When a write is acknowledged. A mode is never weakened automatically.
enum class ack_mode : std::uint8_t {
  async = 1,  ///< When it is on the master's disk. It may be lost in a failover.
  semi = 2,   ///< When it is also on the disk of one voting slave.
  quorum = 3, ///< When it is committed: on the disks of a majority of the voters.
};

[[nodiscard]] std::string to_string(member_role x);
[[nodiscard]] std::string to_string(ack_mode x);

/// Settings that all replicas share. Fixed when the shard is created.
struct shard_timing {
  /// Interval between the heartbeats (Beat messages) of a master. Shorter detects a dead
  /// master sooner, and costs replicas / beat messages per second and shard.
  duration beat = std::chrono::milliseconds{100};

  /// A slave starts an election when it has not heard from the master for one to two
  /// times this long. A master that has not heard from a majority for this long refuses
  /// writes and steps down. At least 3 beats.
  duration election_timeout = std::chrono::milliseconds{1'000};

  /// After a Beat, voters elect no other master for this long, so the master can answer
  /// reads without asking them. Longer tolerates longer disturbances, and delays
  /// failovers by as much. 0 disables leases.
  duration lease = std::chrono::milliseconds{500};

  /// The largest difference between the clock rates of two nodes, in percent, for which
  /// lease reads are linearizable. It shortens the usable part of a lease.
  std::uint32_t drift_percent = 10;

  /// For writes that do not specify a mode.
  ack_mode ack = ack_mode::quorum;

  [[nodiscard]] bool lease_on() const { return lease > duration::zero(); }

  /// How long a voter refuses to vote after it has received a Beat.
  [[nodiscard]] duration stick() const { return lease_on() ? lease : 3 * beat; }

  /// How long a master can answer reads without asking the voters. The time starts when
  /// the master sends a Beat that a majority acknowledges. It is shorter than `lease`,
  /// because the voters' clocks may be faster.
  [[nodiscard]] duration lease_usable() const { return without_drift(lease); }

  /// Shortens `x` by `drift_percent`, so that no other node's clock measures more than `x`.
  [[nodiscard]] duration without_drift(duration x) const {
    return x * (100 - static_cast<duration::rep>(drift_percent)) / 100;
  }

  friend bool operator==(const shard_timing&, const shard_timing&) = default;
};

/// Returns an error if these settings contradict each other, or none.
[[nodiscard]] error validate(const shard_timing& x);

/// The latest format level (version of the log format) that this program supports.
inline constexpr auto newest_format = std::uint32_t{4};

/// The first level that allows migrating hash slots between shards.
inline constexpr auto slot_moves_format = std::uint32_t{2};

/// The first level that allows patches: changes that are logged as deltas.
inline constexpr auto patches_format = std::uint32_t{3};

struct shard_config {
  std::vector<member> members; ///< Ascending by replica.
  shard_timing timing;

  /// The format level. It says which formats and kinds of records the log may contain, and
  /// which rules all replicas apply to them. A shard begins with level 1. Its master raises
  /// the level when all members support a higher one, and it never falls.
  std::uint32_t format = 1;

  [[nodiscard]] const member* find(replica_id replica) const;
  [[nodiscard]] bool is_voter(replica_id replica) const;
  [[nodiscard]] std::size_t voter_count() const;

  /// More than half of all configured voters.
  [[nodiscard]] std::size_t majority() const { return voter_count() / 2 + 1; }

  friend bool operator==(const shard_config&, const shard_config&) = default;
};

/// Returns an error if the record is invalid, or none.
[[nodiscard]] error validate(const shard_config& x);

/// The members that a shard should have, according to the catalog (the cluster's metadata).
struct wanted_members {
  std::vector<member> members; ///< Ascending by replica.
  std::uint64_t version = 0;   ///< Version of the catalog's entry.

  [[nodiscard]] const member* find(replica_id replica) const;

  friend bool operator==(const wanted_members&, const wanted_members&) = default;
};

enum class replica_role : std::uint8_t { slave = 1, candidate = 2, master = 3 };

[[nodiscard]] inline const char* to_string(replica_role x) {
  return x == replica_role::slave       ? "slave"
         : x == replica_role::candidate ? "candidate"
                                        : "master";
}

} // namespace troupe::storage
