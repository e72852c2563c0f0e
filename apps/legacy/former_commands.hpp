/// Keeps apps of release 0.1 (7d9aa6a) compiling: the names of its router/resp/data_command.hpp and
/// string_evaluator.hpp. Cannot be included together with the headers of router/redis/commands.
#pragma once

#include "apps/legacy/commands.hpp"
#include "apps/legacy/former_resp.hpp"

#include <cstdint>

namespace troupe::router {

using legacy::command_id;
using legacy::data_command;
using legacy::data_flag;
using legacy::encode;

/// The type tag of a stored value that Redis clients see as a string.
inline constexpr std::uint8_t string_row = 1;

} // namespace troupe::router
