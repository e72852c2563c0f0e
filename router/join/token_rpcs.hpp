/// The rpcs that make and redeem one-time join tokens, and the shell command `token`.
#pragma once

#include "actors/parts/command.hpp"
#include "actors/parts/rpc.hpp"

#include <chrono>
#include <vector>

namespace troupe::router {

inline constexpr auto token_life_max = std::chrono::seconds{3'600};

[[nodiscard]] std::vector<parts::rpc> token_rpcs();
[[nodiscard]] parts::command token_command();

} // namespace troupe::router
