/// A text in the catalog, with the name of its author in a line before it.
///
///     #by ann@desk
///     [[rule]]
///     ...
///
/// All texts in the catalog treat such a line as a comment.
#pragma once

#include <string>
#include <string_view>

namespace troupe::router {

struct authored_text {
  std::string author; ///< Empty: unknown.
  std::string text;
};

[[nodiscard]] std::string with_author_line(const authored_text& x);
[[nodiscard]] authored_text split_author(std::string_view joined);

} // namespace troupe::router
