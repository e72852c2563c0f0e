/// What a master does with a blocking command that has waited (`data_flag::has_waited`).
///
/// Such a command is served by one of its keys, and ignores keys of other types. Its `number`
/// identifies it to `note_reader`, which learns the result from notes.
#pragma once

#include "router/redis/commands/data_command.hpp"
#include "router/redis/commands/string_evaluator.hpp"
#include "router/redis/values/live_rows.hpp"

#include <string>
#include <string_view>

namespace troupe::router::redis {

/// Returns the command as if it waited only for this key. The result points into `x`'s texts.
[[nodiscard]] data_command narrowed_to(const data_command& x, std::string_view key);

/// Executes a write.
[[nodiscard]] std::string
resume_write(const data_command& x, live_rows& rows, const string_evaluator_config& most);

/// Answers XREAD, or the probe of a write.
[[nodiscard]] std::string
resume_read(const data_command& x, live_rows& rows, const string_evaluator_config& most);

} // namespace troupe::router::redis
