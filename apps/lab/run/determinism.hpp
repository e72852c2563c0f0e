/// Finds out whether a failed run can be repeated, and where two runs of its seed part.
#pragma once

#include "actors/base/error.hpp"
#include "apps/lab/plan/simulation.hpp"

#include <string_view>

namespace troupe::lab {

/// The beginning of the violation that two runs of a seed differ.
inline constexpr auto determinism_prefix = std::string_view{"determinism: "};

/// Runs `request` again, whose result was `first`. If runs differ, a violation of `first` then
/// has their first different event and the usual causes. Fails as `run_seed`.
[[nodiscard]] error
examine_determinism(const simulator& what, const sim_request& request, sim_result& first);

} // namespace troupe::lab
