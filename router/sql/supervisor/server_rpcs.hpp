/// The questions about the database servers of a machine. The node there answers them, and
/// the others pass them on to it.
#pragma once

#include "actors/parts/rpc.hpp"

#include <vector>

namespace troupe::sql {

[[nodiscard]] std::vector<parts::rpc> server_rpcs();

} // namespace troupe::sql
