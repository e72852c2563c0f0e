/// The name of the operator, which the shell and other tools send as the author of a change.
#pragma once

#include <string>

namespace troupe::apps::shell {

/// Returns user and host: "ann@desk". The cluster stores it with changes, but does not verify it.
[[nodiscard]] std::string user_name();

} // namespace troupe::apps::shell
