/// The questions that the keeper answers, and its duties.
#pragma once

#include "actors/parts/board.hpp"
#include "actors/parts/question.hpp"

#include <vector>

namespace troupe::router {

[[nodiscard]] std::vector<parts::question> sql_keeper_questions();

/// Publishes what the questions need, and adds the duties.
void prepare_sql_keeper(parts::board& board);

} // namespace troupe::router
