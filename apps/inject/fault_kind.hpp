/// The faults that troupe can cause to test itself. Scenarios, `sim --faults`, the shell's
/// `inject`, reports and traces all use these names. Each tool lists the subset that it supports.
#pragma once

#include "actors/base/error.hpp"

#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

namespace troupe::apps {

/// The target is the node that gets the fault. Add new kinds at the end: the numbers are sent.
enum class fault_kind : std::uint8_t {
  reset = 1,       ///< Connections break, and data in transit is lost.
  delay,           ///< Messages take longer to arrive.
  one_way,         ///< Other nodes do not receive what the target sends.
  partition,       ///< Groups of nodes cannot reach each other.
  pause,           ///< The process is suspended.
  slow_disk,       ///< Each sync takes longer.
  stall_disk,      ///< No sync completes.
  full_disk,       ///< Writes fail.
  loss,            ///< Messages are lost; over TCP they are late instead.
  halves,          ///< A minority with the target is cut off.
  isolate,         ///< The target is cut off from all other nodes.
  ring,            ///< Each node reaches only its two neighbours.
  single_link,     ///< The target and one other node cannot reach each other.
  flap,            ///< A connection fails and recovers repeatedly.
  stall,           ///< Traffic from one node to another is held back.
  swizzle,         ///< Connections are cut one by one, and heal in another order.
  duplicate,       ///< Some messages arrive twice.
  reorder,         ///< Some messages arrive after later ones.
  late_votes,      ///< Election messages arrive late.
  unasked_ships,   ///< Masters (Raft leaders) send log records that nobody requested.
  kill,            ///< The process is killed, and started when the fault ends.
  kill_all,        ///< All nodes are killed at once.
  restart,         ///< The process is killed, and started immediately.
  restart_loop,    ///< The process is killed and started repeatedly.
  starve,          ///< The process is stopped for a part of each 100 ms.
  power_loss,      ///< The machine loses power, and its unsynced data.
  blackout,        ///< All machines lose power at once.
  write_crash,     ///< The process dies during a disk write.
  torn_tail,       ///< The machine loses power during a disk write.
  bit_flip,        ///< One bit on the disk changes.
  lost_files,      ///< Files disappear from the disk.
  wipe,            ///< The node loses all its data.
  clock_rate,      ///< A clock runs too fast or too slow.
  clock_jump,      ///< A monotonic clock jumps forward.
  wall_jump,       ///< The time of day jumps, and returns when the fault ends.
  slow_apply,      ///< A replica applies committed writes slowly.
  transfer,        ///< A master hands over to another replica.
  hint,            ///< A replica is told that its master may have failed.
  coup,            ///< New masters are cut off soon after their election.
  usurp,           ///< One follower loses its master while the others restart.
  hear_again,      ///< A candidate hears from the old master again.
  leave,           ///< The node leaves the cluster, and comes back.
  lost_reply,      ///< Connections break while a reply is in transit.
  members,         ///< The replica sets of shards change.
  short_log,       ///< The log drops records that followers need, forcing a snapshot.
  move_slots,      ///< Hash slots move to another shard.
  lost_end,        ///< The log loses its last records, although they were synced.
  rollback,        ///< The disk is replaced by an earlier copy.
  disk_fills,      ///< Only a few megabytes of the disk stay free.
  end_actor,       ///< An actor ends, as after an exception.
  outage,          ///< All machines are without power for one to eight days.
  majority_outage, ///< An `outage` of a majority of the machines.
  shard_outage,    ///< An `outage` of a majority of one shard's replicas.
  set_back,        ///< The cluster's metadata (shard 0) is reset to a backup.
  buggify,         ///< Some places in the code take a legal but unusual path.
  wrong_mtu,       ///< Large packets vanish.
};

using fault_kinds = std::vector<fault_kind>;

struct fault_description {
  fault_kind kind{};
  std::string_view name;
  std::string_view parameter; ///< The argument after the target, like "TIME", or empty.
  std::string_view meaning;   ///< A sentence.
};

/// Returns the descriptions of all kinds, in the order of the enumeration.
[[nodiscard]] std::span<const fault_description> all_faults();

[[nodiscard]] const fault_description& describe(fault_kind x);

[[nodiscard]] std::string_view to_string(fault_kind x);

/// Finds the fault called `name` among those that a tool supports, also by a former name. Fails
/// with ec::invalid_argument. The message lists the supported faults, and names a similar one.
[[nodiscard]] expected<fault_kind>
find_fault(std::string_view name, std::span<const fault_kind> supported);

} // namespace troupe::apps
