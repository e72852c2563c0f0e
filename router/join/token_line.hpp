/// Builds the command line that an operator pastes on a new machine to join it to the cluster.
#pragma once

#include <string>
#include <string_view>

namespace troupe::router {

/// Returns `text` as one word of a POSIX shell, in quotes only if it needs them.
[[nodiscard]] std::string as_shell_word(std::string_view text);

/// Returns `echo TOKEN | PROGRAM join ADDRESS`. `echo` is a shell builtin, so the one-time token is
/// not an argument of any process. `program`, such as `sudo troupe`, is inserted without quotes.
[[nodiscard]] std::string
token_line(std::string_view program, std::string_view token, std::string_view address);

} // namespace troupe::router
