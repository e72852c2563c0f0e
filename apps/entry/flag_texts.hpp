/// Formats a command-line flag for `--help`, the manual page and the completion scripts.
#pragma once

#include "apps/base/app_command.hpp"

#include <string>
#include <vector>

namespace troupe::apps {

/// Returns "-c" and "--config" for the flag "-c,--config". Empty for a positional argument.
[[nodiscard]] std::vector<std::string> flag_names(const app_flag& x);

/// Returns the flag's description, followed by its default in brackets if it has one.
[[nodiscard]] std::string flag_help(const app_flag& x);

} // namespace troupe::apps
