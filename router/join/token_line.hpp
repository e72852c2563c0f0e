/// Commands that are printed for people to paste into a shell.
#pragma once

#include <string>
#include <string_view>

namespace troupe::router {

/// Returns `text` as one word of a POSIX shell, in quotes only if it needs them.
[[nodiscard]] std::string as_shell_word(std::string_view text);

/// Returns the command for a new machine. `echo` is a part of the shell, so the token is not an
/// argument of any process.
/// @param program Words of the shell, such as `sudo troupe`.
[[nodiscard]] std::string
token_line(std::string_view program, std::string_view token, std::string_view address);

} // namespace troupe::router
