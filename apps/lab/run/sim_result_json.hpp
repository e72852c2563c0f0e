/// Converts the result of a simulation to JSON and back.
#pragma once

#include "actors/base/error.hpp"
#include "apps/lab/plan/simulation.hpp"

#include <string>
#include <string_view>

namespace troupe::lab {

/// The line that `--json` prints: seed, hash, events, acked, elections, crashes, faults,
/// violations. Replaces bytes that are not UTF-8.
[[nodiscard]] std::string print_line(const sim_result& x);

/// The whole result, for another process of the same program.
[[nodiscard]] std::string print_result(const sim_result& x);

/// Reads what `print_result` printed. Fails with ec::malformed.
[[nodiscard]] expected<sim_result> parse_result(std::string_view text);

} // namespace troupe::lab
