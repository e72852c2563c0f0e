/// The seeds of a machine that is set up: the addresses at which its node looks for the cluster.
#pragma once

#include "actors/base/address.hpp"
#include "apps/setup/machine.hpp"

#include <string>
#include <vector>

namespace troupe::apps {

/// Returns the seeds in the config file and in `join.seeds_dir`.
[[nodiscard]] expected<std::vector<std::string>> known_seeds_of(const machine& x);

/// Stores `member` as a seed, unless it is one, or the node has never known another member. Fails
/// with ec::in_use if the node runs and reaches nobody, because it reads seeds only at its start.
[[nodiscard]] error add_seed(const machine& x, const actors::address& member);

} // namespace troupe::apps
