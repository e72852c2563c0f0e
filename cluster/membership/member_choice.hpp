/// Resolves the node or zone that a shell command names to members of the cluster.
#pragma once

#include "actors/base/error.hpp"
#include "cluster/model/member.hpp"

#include <string>
#include <vector>

namespace troupe::cluster {

/// `text` is a name, the beginning of an id (at least 4 digits), or `zone=ZONE` for all
/// members in a zone. Several members can have one name if a node has lost its disk: then
/// it means the one that is present, or all of them if none is.
///
/// Fails with ec::not_found, and with ec::invalid_argument if it is not clear which member is
/// meant. Both errors list the possible texts.
[[nodiscard]] expected<std::vector<member>>
members_called(const std::string& text, const std::vector<member>& all);

} // namespace troupe::cluster
