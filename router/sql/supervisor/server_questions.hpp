/// The questions about the database servers of a machine. The node there answers them, and
/// the others pass them on to it.
#pragma once

#include "actors/parts/question.hpp"

#include <vector>

namespace troupe::apps {

[[nodiscard]] std::vector<parts::question> sql_server_questions();

} // namespace troupe::apps
