/// Sets randomly chosen configuration values of a simulated run to an extreme: tiny
/// windows and batches, few gossip targets, many retries. That reaches code that the
/// defaults rarely reach.
///
/// Source: BUGGIFY of FoundationDB, "Testing Distributed Systems w/ Deterministic
/// Simulation" (Wilson, 2014).
#pragma once

#include "actors/base/config_set.hpp"
#include "actors/base/random.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace troupe::lab {

/// With this one, providers of services refuse some calls as busy.
inline constexpr auto busy_providers_knob = std::string_view{"few_requests"};

/// With this one, nodes send a write again every few milliseconds until it is answered.
inline constexpr auto hasty_resends_knob = std::string_view{"hasty_resends"};

/// Chooses the extremes of a run, each with a probability of one in four. Returns their
/// names, such as "small_windows".
[[nodiscard]] std::vector<std::string> draw_knobs(random_source& random);

/// Applies the extremes called `names` to `config`, the configuration of one node. Call
/// it for each node of the run. The default configuration stays valid.
void turn_knobs(const std::vector<std::string>& names, config_set& config);

} // namespace troupe::lab
