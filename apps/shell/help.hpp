/// The command `help`: all commands by topic, those of one topic, or the details of one command.
#pragma once

#include "apps/shell/command.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace troupe::apps::shell {

/// The topic of a command. Those that only a newer node has belong to "other".
[[nodiscard]] std::string_view help_topic_of(std::string_view command);

/// What may follow `help`: the names of the commands, and their topics.
[[nodiscard]] std::vector<std::string> help_subjects(const command_list& commands);

/// @pre the argument, if there is one, is one of `help_subjects`, or names a command.
[[nodiscard]] parts::shown
help(const command_list& commands, const parts::invocation& given);

} // namespace troupe::apps::shell
