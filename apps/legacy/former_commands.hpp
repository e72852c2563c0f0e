/// What apps use of router/resp/data_command.hpp and string_evaluator.hpp of release 0.1 (7d9aa6a).
/// A source that includes them cannot also include the headers of router/redis/commands.
#pragma once

#include "apps/legacy/commands.hpp"
#include "apps/legacy/former_resp.hpp"

#include <cstdint>

namespace troupe::router {

using legacy::command_id;
using legacy::data_command;
using legacy::data_flag;
using legacy::encode;

/// The `type` of a row that Redis clients see as a string.
inline constexpr std::uint8_t string_row = 1;

} // namespace troupe::router
