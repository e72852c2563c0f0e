/// What a focus (apps/lab/plan/focus.hpp) means for a simulation of whole nodes: its features, and
/// a plan in which storms of faults alternate with calm stretches.
#pragma once

#include "actors/base/random.hpp"
#include "apps/lab/plan/simulation.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace troupe::lab {

/// The features whose clients the simulator itself has. They are also areas of marks.
namespace features {

inline constexpr auto storage
  = std::string_view{"storage"}; ///< Registers, in replicated logs.
inline constexpr auto data
  = std::string_view{"data"}; ///< Pipelines, queues and sessions.
inline constexpr auto moves = std::string_view{"moves"}; ///< Of slots and replicas.
inline constexpr auto backups = std::string_view{"backups"};
inline constexpr auto replay = std::string_view{"replay"}; ///< Of lost records.
inline constexpr auto calls
  = std::string_view{"calls"}; ///< Services, and their registry.

/// Of a test app. With it, that app's services are bad receivers, as those of other apps always are.
inline constexpr auto flows = std::string_view{"flows"};

/// Only the workload of the program's app, which also runs with each other focus.
inline constexpr auto app = std::string_view{"app"};

} // namespace features

/// Returns the order in which seeds take the features.
/// @param further features of a test app, which alternate with the simulator's own
[[nodiscard]] std::vector<std::string>
rotation_of_focus(bool has_workload, const std::vector<std::string>& further);

/// The areas of the marks that a run with this focus aims at.
[[nodiscard]] focus areas_of(const focus& x);

/// Returns those of `allowed` that the focus `sick` draws from. The default kinds allow all.
[[nodiscard]] fault_kinds lasting_faults_among(const fault_kinds& allowed);

/// Draws the only fault of a run with the focus `sick`. Consecutive seeds take `kinds` in turn.
/// @pre `kinds` is not empty.
[[nodiscard]] planned_fault
draw_lasting_fault(const fault_kinds& kinds, std::uint64_t seed, random_source& random);

/// Draws the faults of a run with a focus, from those that the request allows.
[[nodiscard]] fault_plan
draw_focused_plan(const sim_request& request, random_source& random);

} // namespace troupe::lab
