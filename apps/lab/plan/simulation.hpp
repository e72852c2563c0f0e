/// The interface of the fault simulators behind `troupe sim`: a request for one run, and its
/// result. One simulator runs whole nodes, the other only cores (replication state machines without
/// I/O). The same request has the same result in every process, to the byte of its trace (event
/// log).
#pragma once

#include "apps/lab/plan/fault_plan.hpp"
#include "apps/lab/plan/focus.hpp"
#include "apps/lab/plan/mark_tally.hpp"
#include "apps/lab/plan/progress_bounds.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <iosfwd>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace troupe::lab {

/// The parameters of one run. The simulator chooses unset sizes, mostly from the seed.
struct sim_request {
  std::uint64_t seed = 1;
  std::optional<std::size_t> node_count{};
  std::optional<std::size_t> shard_count{};
  std::optional<std::size_t> replica_count{};
  std::optional<std::size_t> client_count{};

  /// The length of the phase with faults. A shorter phase has the same faults, up to its end.
  duration length = std::chrono::seconds{20};

  /// The run draws its faults from these. The simulator must support them.
  lab::fault_kinds fault_kinds{};
  std::optional<fault_plan> plan{};            ///< Fixed faults; none: random ones.
  std::optional<std::set<std::size_t>> kept{}; ///< Fault numbers to run; none: all.
  lab::focus focus{}; ///< Names of the simulator's `rotation`. Empty: all features.

  /// Stops at this time, and does not check the end. With zero, the result only has
  /// what was drawn from the seed.
  std::optional<duration> until{};
  std::ostream* trace = nullptr;             ///< Gets every event's line.
  std::optional<progress_bounds> progress{}; ///< For the only fault of `plan`.
};

struct sim_result {
  std::uint64_t seed = 0;
  std::string hash; ///< The hash of the trace.
  std::uint64_t event_count = 0;
  std::uint64_t acked_count = 0; ///< Operations that clients know to be done.
  std::uint64_t election_count = 0;
  std::uint64_t crash_count = 0;
  fault_counts faults; ///< How often each kind really struck.
  /// Each begins with the name of the violated invariant and a colon. Empty: the run has passed.
  std::vector<std::string> violations;

  // For reports, and for minimizing a failed run.
  std::vector<std::string> options; ///< What was drawn from the seed, "name = value".
  fault_plan plan;                  ///< All planned faults, whether they struck or not.
  std::size_t client_count = 0;
  std::vector<std::string> last_events;          ///< The end of the trace.
  std::map<std::string, std::uint64_t> counters; ///< Other events, by name.
  mark_counts marks;      ///< How often each was reached, if at all.
  duration simulated{};   ///< The virtual time that has passed.
  std::string progress{}; ///< The figures of a lasting fault, for people. May be empty.
};

struct simulator {
  std::string name;             ///< "nodes", "cores".
  lab::fault_kinds fault_kinds; ///< Those that seeds draw from by default.
  /// Runs in the calling thread. A failed assertion ends the process.
  std::function<sim_result(const sim_request&)> run;

  /// Returns ec::invalid_argument for a request that it cannot run. May be empty.
  std::function<error(const sim_request&)> check{};

  /// The features on which seeds focus in turn. Empty: it has no focus.
  std::vector<std::string> rotation{};

  /// It has these, too, but only for a run that names them.
  lab::fault_kinds further_faults{};
  std::vector<std::string> further_features{};

  [[nodiscard]] lab::fault_kinds supported_faults() const {
    auto result = fault_kinds;
    result.insert(result.end(), further_faults.begin(), further_faults.end());
    return result;
  }
};

} // namespace troupe::lab
