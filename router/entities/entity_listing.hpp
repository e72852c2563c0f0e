/// How the shell learns which entities a provider has in its memory.
#pragma once

#include <cstddef>
#include <string_view>

namespace troupe::router {

/// A method of each service of entities. Its request is the key of one, or empty for all; its
/// reply is a `v1::OwnEntitiesQuery::Reply`. No method in a .proto file can have this name.
inline constexpr auto entities_method = std::string_view{"troupe.entities"};

/// More are counted, and not listed.
inline constexpr auto listed_entities_max = std::size_t{1'000};

} // namespace troupe::router
