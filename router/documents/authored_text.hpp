/// Adds and splits off the first line of a stored configuration text, which names the author:
///
///     #by ann@desk
///     [[rule]]
///     ...
/// The parsers of all these texts treat such a line as a comment.
#pragma once

#include <string>
#include <string_view>

namespace troupe::router {

struct authored_text {
  std::string author; ///< Empty: unknown.
  std::string text;   ///< Without the author's line.
};

[[nodiscard]] std::string with_author_line(const authored_text& x);
[[nodiscard]] authored_text split_author(std::string_view joined);

} // namespace troupe::router
