/// The sizes, speeds, settings and faults of one simulation of whole nodes.
#pragma once

#include "actors/base/config_set.hpp"
#include "actors/base/random.hpp"
#include "actors/base/time.hpp"
#include "apps/lab/plan/simulation.hpp"

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::lab {

// A *knob* sets configuration values to an extreme: tiny windows and batches, few gossip targets,
// many retries. That reaches code that the defaults rarely reach. Source: BUGGIFY of FoundationDB,
// "Testing Distributed Systems w/ Deterministic Simulation" (Wilson, 2014).

/// This knob makes services and nodes refuse some requests as busy.
inline constexpr auto busy_providers_knob = std::string_view{"few_requests"};

/// This knob makes nodes resend a write every few milliseconds until it is answered.
inline constexpr auto hasty_resends_knob = std::string_view{"hasty_resends"};

/// Chooses each knob with probability 1/4. Returns their names, such as "small_windows".
[[nodiscard]] std::vector<std::string> draw_knobs(random_source& random);

/// Applies the extremes called `names` to `config`, the configuration of one node. Call
/// it for each node of the run. The default configuration stays valid.
void turn_knobs(const std::vector<std::string>& names, config_set& config);

/// The parameters of one run. Those that the user's `sim_request` leaves open come from its seed.
struct world_options {
  std::size_t node_count = 3;
  std::size_t shard_count = 1;
  std::size_t replica_count = 3;
  std::size_t client_count = 4;
  duration latency_max{};         ///< Between two machines.
  double lease_read_ratio = 0.5;  ///< Fraction of reads that use the master's lease.
  std::vector<std::string> knobs; ///< Set to an extreme: `draw_knobs`.
  lab::fault_kinds fault_kinds;   ///< The enabled kinds.
  fault_plan plan;                ///< Which fault strikes when.
  std::optional<progress_bounds> progress{}; ///< For the only fault of `plan`.
};

/// Fails with ec::invalid_argument when the sizes of the request do not fit each other.
[[nodiscard]] error check_sizes(const sim_request& request);

/// Chooses the options of a run. @pre `check_sizes(request)` did not fail.
[[nodiscard]] world_options draw_options(const sim_request& request);

} // namespace troupe::lab
