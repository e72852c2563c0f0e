/// Formats words, times and faults for the messages of `troupe sim` and `troupe chaos`.
#pragma once

#include "actors/base/time.hpp"
#include "apps/inject/fault_kind.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace troupe::lab {

using apps::fault_kind;
using apps::fault_kinds;

/// The word as a POSIX shell reads it: in quotes where it needs them.
[[nodiscard]] std::string shell_quoted(std::string_view word);

/// Returns the error text "unknown SORT 'WORD'; did you mean NEAREST? Known: ...".
[[nodiscard]] std::string unknown_word(
  const std::string& sort, const std::string& word,
  const std::vector<std::string>& known);

/// Formats `x` as "1.250 s".
[[nodiscard]] std::string seconds_text(duration x);

[[nodiscard]] std::vector<std::string> names_of(const fault_kinds& kinds);

} // namespace troupe::lab
