/// The questions that the keeper answers, and its duties.
#pragma once

#include "actors/parts/locator.hpp"
#include "actors/parts/rpc.hpp"

#include <vector>

namespace troupe::sql {

[[nodiscard]] std::vector<parts::rpc> keeper_rpcs();

/// Publishes what the questions need, and adds the duties.
void prepare_sql_keeper(parts::locator& locator);

} // namespace troupe::sql
