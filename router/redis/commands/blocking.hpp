/// Commands that block, such as BLPOP.
///
/// A master never waits. It makes one attempt, and if that finds nothing, the port repeats the
/// command when a key may have something. The parser of such a command sets `data_flag::blocks`,
/// and `number` to the timeout in milliseconds; 0 is none. Transactions and scripts drop the flag.
#pragma once

#include "router/redis/commands/data_command.hpp"
#include "router/redis/values/live_rows.hpp"

#include <string>
#include <string_view>

namespace troupe::router {

/// Reads a timeout in seconds, as BLPOP has it. Returns Redis's error, or "" if there is none.
[[nodiscard]] std::string read_block_seconds(std::string_view text, data_command& out);

/// The same in milliseconds, as XREAD has it.
[[nodiscard]] std::string
read_block_milliseconds(std::string_view text, data_command& out);

/// Returns the reply of an attempt that has found nothing.
/// @param again what the port repeats: `x`, or for XREAD a copy with an id in place of each `$`
/// @param at_once the reply if `again` lacks `data_flag::blocks`. After a timeout it is a null array.
[[nodiscard]] std::string
nothing_yet(const data_command& again, live_rows& rows, std::string at_once);

} // namespace troupe::router
