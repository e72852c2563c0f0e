/// Decides whether the conditions of routing rules imply or exclude each other, for the rule
/// linter. A *term* is one comparison, such as `method=Get*`; in a glob, `*` stands for any text.
/// Answers are conservative: `true` is certain, and `false` may mean unknown.
#pragma once

#include "actors/base/glob.hpp"
#include "router/rules/condition.hpp"

#include <optional>
#include <string_view>
#include <utility>
#include <vector>

namespace troupe::router {

/// Whether some text matches both globs. Cost: O(a.size() * b.size()).
[[nodiscard]] bool globs_overlap(std::string_view a, std::string_view b);

/// Whether `a` matches each text that `b` matches.
[[nodiscard]] bool glob_covers(std::string_view a, std::string_view b);

/// Whether `b` implies `a`: whenever all terms of `b` hold, so do all terms of `a`.
[[nodiscard]] bool
implies(const std::vector<condition_term>& b, const std::vector<condition_term>& a);

/// Two terms, one of each list, that never hold together; or none.
[[nodiscard]] std::optional<std::pair<condition_term, condition_term>>
exclusive(const std::vector<condition_term>& a, const std::vector<condition_term>& b);

} // namespace troupe::router
