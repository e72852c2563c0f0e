/// Splits inline Redis requests, as people type them in telnet: `SET greeting "hello world"`.
/// Source: Redis 7, sds.c, sdssplitargs.
#pragma once

#include <span>
#include <string_view>
#include <vector>

namespace troupe::router::redis {

/// Splits a line at white space. Within single quotes only \' is an escape. Within double quotes
/// \n, \r, \t, \b, \a and \xHH are, and a backslash before any other character stands for that
/// character. White space must follow a closing quote. Writes the arguments over `line` and appends
/// them to `arguments`. Returns false if quotes are not balanced.
[[nodiscard]] bool
split_inline(std::span<char> line, std::vector<std::string_view>& arguments);

} // namespace troupe::router::redis
