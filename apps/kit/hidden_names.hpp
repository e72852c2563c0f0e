/// A build-time lint for programs that use troupe. Finds their free functions that a member of a
/// service's base class, such as `now` or `key`, silently hides.
/// It scans the source text, without expanding macros. Other ways fail: C++ cannot look up a hidden
/// function that has no arguments, and object files omit unused inline and static functions.
#pragma once

#include <iosfwd>
#include <string>
#include <vector>

namespace troupe::apps {

/// Writes a compiler-style diagnostic with `severity` for each such function. Returns their number.
/// `words` is the command line: `--root=DIR` of the project, then for each build target `--in=DIR`,
/// its `-IDIR` and its sources. Skips targets that cannot include troupe. Reads the headers that
/// are in the project or included with quotes.
[[nodiscard]] int report_hidden_names(
  const std::string& severity, const std::vector<std::string>& words, std::ostream& out);

} // namespace troupe::apps
