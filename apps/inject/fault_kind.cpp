#include "apps/inject/fault_kind.hpp"

#include "actors/base/assert.hpp"
#include "actors/base/containers.hpp"
#include "actors/base/nearest.hpp"
#include "actors/base/text.hpp"

#include <algorithm>
#include <array>
#include <string>
#include <utility>

namespace troupe::apps {

namespace {

constexpr auto faults = [] {
  using enum fault_kind;
  return std::to_array<fault_description>({
    {reset, "reset", "RATIO", "Connections break, and data in transit is lost."},
    {delay, "delay", "TIME", "Messages take longer to arrive."},
    {one_way, "one_way", "", "The other nodes do not receive what the target sends."},
    {partition, "partition", "", "Groups of nodes cannot reach each other."},
    {pause, "pause", "", "The process stops, and continues when the fault ends."},
    {slow_disk, "slow_disk", "TIME", "Each sync of the disk takes longer."},
    {stall_disk, "stall_disk", "", "No sync of the disk completes until the fault ends."},
    {full_disk, "full_disk", "", "Writes fail because the disk is full."},
    {loss, "loss", "RATIO", "Messages are lost. TCP repeats them: there they are late."},
    {halves, "halves", "", "A minority with the target is cut off from the other nodes."},
    {isolate, "isolate", "", "The target is cut off from all other nodes."},
    {ring, "ring", "", "Each node reaches only its two neighbours."},
    {single_link, "single_link", "", "The target and one other node are cut off."},
    {flap, "flap", "", "The link between two nodes fails and recovers repeatedly."},
    {stall, "stall", "", "What one node sends to another waits until the fault ends."},
    {swizzle, "swizzle", "", "Links are cut one by one, and heal in another order."},
    {duplicate, "duplicate", "", "Some messages arrive twice."},
    {reorder, "reorder", "", "Some messages arrive after later ones."},
    {late_votes, "late_votes", "", "The messages of elections arrive late."},
    {unasked_ships, "unasked_ships", "", "Masters send records that nobody requested."},
    {kill, "kill", "", "The process is killed, and started when the fault ends."},
    {kill_all, "kill_all", "", "The processes of all nodes are killed at once."},
    {restart, "restart", "", "The process is killed, and started immediately."},
    {restart_loop, "restart_loop", "", "The process is killed and started repeatedly."},
    {starve, "starve", "TIME",
     "The process is stopped for a part of each 100 ms, as by a CPU quota."},
    {power_loss, "power_loss", "",
     "The machine loses power, and data that is not synced."},
    {blackout, "blackout", "", "All machines lose power at once."},
    {write_crash, "write_crash", "", "The process dies in the middle of a disk write."},
    {torn_tail, "torn_tail", "",
     "The machine loses power in the middle of a disk write."},
    {bit_flip, "bit_flip", "", "One bit on the disk changes."},
    {lost_files, "lost_files", "", "Files disappear from the disk."},
    {wipe, "wipe", "", "The node loses all its data."},
    {clock_rate, "clock_rate", "", "A clock runs too fast or too slow."},
    {clock_jump, "clock_jump", "", "A monotonic clock jumps forward."},
    {wall_jump, "wall_jump", "TIME",
     "The time of day of one node jumps, and returns when the fault ends."},
    {slow_apply, "slow_apply", "", "A replica applies committed writes slowly."},
    {transfer, "transfer", "", "A master hands over to another replica."},
    {hint, "hint", "", "A replica is told that its master may have failed."},
    {coup, "coup", "", "New masters are cut off soon after their election."},
    {usurp, "usurp", "", "One slave loses its master while the others restart."},
    {hear_again, "hear_again", "", "A candidate hears from the old master again."},
    {leave, "leave", "", "The node leaves the cluster, and comes back."},
    {lost_reply, "lost_reply", "", "Connections break just as a reply is under way."},
    {members, "members", "", "The members of shards change."},
    {short_log, "short_log", "",
     "The log deletes records that slaves still need, so they get a copy of the data."},
    {move_slots, "move_slots", "", "Slots move to another shard."},
    {lost_end, "lost_end", "",
     "The log loses its last records, although they were synced."},
    {rollback, "rollback", "", "The disk is replaced by an earlier copy of itself."},
    {disk_fills, "disk_fills", "",
     "Another program takes the disk, except for a few megabytes."},
    {end_actor, "end_actor", "ACTOR", "An actor ends, as it does after an exception."},
    {outage, "outage", "", "All machines are without power for one to eight days."},
    {majority_outage, "majority_outage", "", "The same for a majority of the machines."},
    {shard_outage, "shard_outage", "",
     "The same for a majority of one shard's replicas."},
    {set_back, "set_back", "", "A backup is taken, and the catalog is set back to it."},
    {buggify, "buggify", "",
     "Some places in the code delay, refuse or evict without need, and receivers of messages are "
     "slow or fail. Only runs with a focus have it."},
    {wrong_mtu, "wrong_mtu", "",
     "Large packets vanish: a connection stalls at its first large write."},
  });
}();

/// Of several faults with one former name, a tool takes the first that it supports.
constexpr auto former_names = std::to_array<std::pair<std::string_view, fault_kind>>({
  {"disk_full", fault_kind::full_disk},
  {"disk_stall", fault_kind::stall_disk},
  {"drop", fault_kind::reset},
  {"drop", fault_kind::loss},
});

std::string guess_for(std::string_view name, const std::vector<std::string>& known) {
  const auto guess = nearest(name, known);
  return guess.empty() ? "." : "; did you mean " + guess + "?";
}

} // namespace

std::span<const fault_description> all_faults() { return faults; }

const fault_description& describe(fault_kind x) {
  const auto place = static_cast<std::size_t>(x) - 1;
  TROUPE_ASSERT(place < faults.size() && faults[place].kind == x);
  return faults[place];
}

std::string_view to_string(fault_kind x) { return describe(x).name; }

expected<fault_kind>
find_fault(std::string_view name, std::span<const fault_kind> supported) {
  auto known = std::vector<std::string>{};
  for (const auto kind : supported) {
    if (to_string(kind) == name)
      return kind;
    known.emplace_back(to_string(kind));
  }
  for (const auto& [former, kind] : former_names)
    if (former == name && has_element(supported, kind))
      return kind;
  const auto elsewhere
    = std::ranges::find(faults, name, &fault_description::name) != faults.end();
  return fail(
    ec::invalid_argument,
    (elsewhere ? "the fault '" + std::string{name} + "' is not supported here."
               : "there is no fault '" + std::string{name} + "'" + guess_for(name, known))
      + " Known: " + join(known, ", "));
}

} // namespace troupe::apps
