/// Finds the node on which an entity should live.
#pragma once

#include "router/data/map.hpp"

#include <cstddef>
#include <string>
#include <string_view>

namespace troupe::router {

/// Returns the name of the master of the shard that has the state of the entity. Returns an
/// empty name if it is unknown, and also if the service has more providers than there are
/// shards: otherwise some providers would have no entities.
[[nodiscard]] std::string
entity_master(const data_map& map, std::string_view key, std::size_t provider_count);

} // namespace troupe::router
