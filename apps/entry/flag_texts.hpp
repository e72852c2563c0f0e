/// The texts of a flag that help, manual and completion share.
#pragma once

#include "apps/base/app_command.hpp"

#include <string>
#include <vector>

namespace troupe::apps {

/// "-c" and "--config" for the flag "-c,--config". None for an argument, which is known by
/// its place.
[[nodiscard]] std::vector<std::string> flag_names(const app_flag& x);

/// What the help says about a flag: its line, and its default in brackets.
[[nodiscard]] std::string flag_help(const app_flag& x);

} // namespace troupe::apps
