/// Resolves the node or zone (failure domain) in an operator's command to members of the cluster.
#pragma once

#include "actors/base/error.hpp"
#include "cluster/model/member.hpp"

#include <string>
#include <vector>

namespace troupe::cluster {

/// Returns the members that `text` selects: a name, an id prefix (at least 4 digits), or
/// `zone=ZONE`. A node that lost its disk returns as a new member with its old name. Such a name
/// selects the alive or suspect member, or all members of that name if there is none.
/// Fails with ec::not_found, and with ec::invalid_argument if it is not clear which member is
/// meant. Both errors list the possible texts.
[[nodiscard]] expected<std::vector<member>>
members_called(const std::string& text, const std::vector<member>& all);

} // namespace troupe::cluster
