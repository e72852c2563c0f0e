/// Maps errors to the exit codes of a node's process (docs/operate/cluster.md, "Exit codes").
#pragma once

#include "actors/base/error.hpp"

namespace troupe::apps {

/// The configuration is wrong, so a service manager need not start the node again.
inline constexpr auto exit_mistake = 2;

/// Returns `why`, with the same code and text, marked as a configuration mistake.
[[nodiscard]] error as_mistake(const error& why);

/// 0 for none, `exit_mistake` for ec::invalid_config and marked errors, and otherwise 1.
[[nodiscard]] int exit_code_of(const error& why);

/// Prints `why` to stderr if it is an error, and returns its exit code.
[[nodiscard]] int conclude(const error& why);

} // namespace troupe::apps
