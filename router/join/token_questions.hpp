/// The questions about tokens, and the shell command `token`.
#pragma once

#include "actors/parts/command.hpp"
#include "actors/parts/question.hpp"

#include <chrono>
#include <vector>

namespace troupe::apps {

inline constexpr auto token_life_max = std::chrono::seconds{3'600};

[[nodiscard]] std::vector<parts::question> token_questions();
[[nodiscard]] parts::command token_command();

} // namespace troupe::apps
