/// The name of the operator, which the shell and other tools send as the author of a change.
#pragma once

#include <string>

namespace troupe::apps::shell {

/// The user and the host: "ann@desk". The cluster stores it with changes, for people. It
/// proves nothing.
[[nodiscard]] std::string user_name();

} // namespace troupe::apps::shell
