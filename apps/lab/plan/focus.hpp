/// The *focus* of a simulated run: one or two features that it uses densely, while it leaves the
/// others alone. A run without a focus uses all features a little.
#pragma once

#include "actors/base/error.hpp"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::lab {

/// Names of features.
using focus = std::vector<std::string>;

inline constexpr auto no_focus_name = std::string_view{"none"};

/// In a run with this focus, one node has one lasting fault, and the others must make progress.
inline constexpr auto sick_focus_name = std::string_view{"sick"};

/// Returns the focus of a seed. Consecutive seeds take the names of `rotation` in turn, and some
/// of them add another one. @pre `rotation` is not empty. It may have `no_focus_name`.
[[nodiscard]] focus
focus_of_seed(const std::vector<std::string>& rotation, std::uint64_t seed);

/// Reads "none", or one or two names of `rotation` with a comma. Fails with ec::invalid_argument.
[[nodiscard]] expected<focus>
parse_focus(std::string_view text, const std::vector<std::string>& rotation);

/// The opposite of `parse_focus`.
[[nodiscard]] std::string print_focus(const focus& x);

} // namespace troupe::lab
