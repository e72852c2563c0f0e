/// The fault schedule of a test run (`troupe sim` or `troupe chaos`): drawn from a seed or written
/// in a scenario file, printed, and reduced when a run has failed.
/// A planned fault has a time and a kind. Its target and length may be fixed. Everything else is
/// drawn when the fault begins, from the fault's own seed and the state at that moment ("the master
/// of shard 2"). So removing one fault does not change what the others draw.
#pragma once

#include "actors/base/random.hpp"
#include "actors/base/time.hpp"
#include "apps/lab/plan/words.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace troupe::lab {

struct planned_fault {
  std::size_t number = 0; ///< From 1, by time; `--keep-faults` takes these numbers.
  duration at{};          ///< From the run's start.
  fault_kind kind{};      ///< One that the running command supports.
  std::uint64_t seed = 0; ///< Draws what is not fixed.
  std::optional<std::string> target{}; ///< A node, "n2", or shard 1's "master:1".
  std::optional<duration> length{};    ///< Until it is undone.
  bool awaits_mark
    = false; ///< It strikes the node that reaches a mark, at `at` or later.
  /// The time that `slow_disk` adds to each sync, that `delay` adds to all links of the target in
  /// each direction, or for which `starve` stops the process in each period.
  std::optional<duration> value{};
  bool is_silent = false; ///< A `power_loss` closes no connection while it lasts.

  bool operator==(const planned_fault&) const = default;
};

using fault_plan = std::vector<planned_fault>;

/// How often each kind occurred.
using fault_counts = std::map<fault_kind, std::uint64_t>;

/// Which faults a run draws, and how often.
struct fault_mix {
  fault_kinds kinds; ///< Those switched on.
  duration length{}; ///< How long the phase with faults lasts.
  duration between_min = std::chrono::milliseconds{50}; ///< Gap between two faults.
  duration between_max = std::chrono::milliseconds{900};
};

/// A random subset of `kinds`, each with probability 1/2, but not empty unless `kinds`
/// is. One fault can hide the effect of another; the next run does not have both.
/// Source: Groce et al., "Swarm testing" (2012).
[[nodiscard]] fault_kinds draw_subset(const fault_kinds& kinds, random_source& random);

/// Faults of the kinds of `mix`, one after the other; none when there are no kinds. Their targets
/// and lengths are left open. @pre `mix.between_max` is above zero.
[[nodiscard]] fault_plan draw_plan(const fault_mix& mix, random_source& random);

/// Returns the faults whose numbers are in `kept`, in order and without renumbering.
[[nodiscard]] fault_plan keep(const fault_plan& plan, const std::set<std::size_t>& kept);

/// One line for people: "#3 at 1.250 s: kill of master:1 for 2.000 s".
[[nodiscard]] std::string to_string(const planned_fault& x);

} // namespace troupe::lab
