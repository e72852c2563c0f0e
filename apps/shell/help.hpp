/// The admin shell's `help`: all commands by topic, those of one topic, or one command's details.
#pragma once

#include "apps/shell/command.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace troupe::apps::shell {

/// The topic of a command, such as "storage". Commands that only a newer node has are "other".
[[nodiscard]] std::string_view help_topic_of(std::string_view command);

/// What may follow `help`: the names of the commands, and their topics.
[[nodiscard]] std::vector<std::string> help_subjects(const command_list& commands);

/// Returns the output of `help` for the arguments `given`, as a table and as JSON.
/// @pre the argument, if there is one, is one of `help_subjects`, or names a command.
[[nodiscard]] parts::shown
help(const command_list& commands, const parts::invocation& given);

} // namespace troupe::apps::shell
