/// Generates tab-completion scripts for the commands and flags of a program, except hidden flags. A
/// value whose name begins with FILE is completed as a file, and with DIR as a folder.
#pragma once

#include "apps/base/app_command.hpp"

#include <string>
#include <vector>

namespace troupe::apps {

/// Returns a bash script to load with `source`. It does not need the package bash-completion.
[[nodiscard]] std::string
bash_completion(const std::string& program, const std::vector<app_command>& commands);

/// Returns a zsh script to `source` after `compinit`, or to save as `_PROGRAM` in `fpath`.
[[nodiscard]] std::string
zsh_completion(const std::string& program, const std::vector<app_command>& commands);

} // namespace troupe::apps
