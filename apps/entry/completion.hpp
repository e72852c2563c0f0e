/// Scripts with which shells complete the commands and flags of a program.
///
/// They offer no hidden flags. A value whose name begins with FILE is completed as a
/// file, and with DIR as a folder.
#pragma once

#include "apps/base/app_command.hpp"

#include <string>
#include <vector>

namespace troupe::apps {

/// For `source`. It does not need the package bash-completion.
[[nodiscard]] std::string
bash_completion(const std::string& program, const std::vector<app_command>& commands);

/// For `source` after `compinit`, or as the file `_PROGRAM` in a folder of `fpath`.
[[nodiscard]] std::string
zsh_completion(const std::string& program, const std::vector<app_command>& commands);

} // namespace troupe::apps
