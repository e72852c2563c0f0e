/// The questions about groups of database servers.
#pragma once

#include "actors/parts/rpc.hpp"

#include <vector>

namespace troupe::sql {

[[nodiscard]] std::vector<parts::rpc> group_rpcs();

} // namespace troupe::sql
