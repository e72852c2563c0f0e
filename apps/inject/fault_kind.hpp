/// Every fault that troupe can cause, under the one name that scenarios, `sim --faults`,
/// the shell's `inject`, reports and traces use for it.
///
/// No tool can cause all of them. Each tool has a list of those that it supports.
#pragma once

#include "actors/base/error.hpp"

#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

namespace troupe::apps {

/// `describe` explains each kind. Add new kinds at the end: nodes and shells exchange the numbers.
enum class fault_kind : std::uint8_t {
  reset = 1,
  delay,
  one_way,
  partition,
  pause,
  slow_disk,
  stall_disk,
  full_disk,
  loss,
  halves,
  isolate,
  ring,
  single_link,
  flap,
  stall,
  swizzle,
  duplicate,
  reorder,
  late_votes,
  unasked_ships,
  kill,
  kill_all,
  restart,
  restart_loop,
  starve,
  power_loss,
  blackout,
  write_crash,
  torn_tail,
  bit_flip,
  lost_files,
  wipe,
  clock_rate,
  clock_jump,
  wall_jump,
  slow_apply,
  transfer,
  hint,
  coup,
  usurp,
  hear_again,
  leave,
  lost_reply,
  members,
  short_log,
  move_slots,
  lost_end,
  rollback,
  disk_fills,
  end_actor,
  outage,
  majority_outage,
  shard_outage,
  set_back,
};

using fault_kinds = std::vector<fault_kind>;

struct fault_description {
  fault_kind kind{};
  std::string_view name;
  std::string_view parameter; ///< What the shell takes behind the target; may be empty.
  std::string_view meaning;   ///< A sentence.
};

/// All of them, in the order of the enumeration.
[[nodiscard]] std::span<const fault_description> all_faults();

[[nodiscard]] const fault_description& describe(fault_kind x);

[[nodiscard]] std::string_view to_string(fault_kind x);

/// Finds the fault called `name` among those that a tool supports, also by a former name. Fails
/// with ec::invalid_argument. The message lists the supported faults, and names a similar one.
[[nodiscard]] expected<fault_kind>
find_fault(std::string_view name, std::span<const fault_kind> supported);

} // namespace troupe::apps
