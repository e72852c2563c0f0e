/// Parses a program's command line, given the descriptions of its sub-commands, and runs one.
#pragma once

#include "apps/base/app_command.hpp"

#include <string>
#include <vector>

namespace troupe::apps {

/// Runs the command that the arguments name. Errors go to stderr. Returns the exit code.
[[nodiscard]] int run_command_line(
  const std::string& program, const std::vector<app_command>& commands, int argc,
  char** argv);

} // namespace troupe::apps
