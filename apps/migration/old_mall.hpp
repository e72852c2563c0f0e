/// What the rows of the mall of 7d9aa6a become. It stored strings:
///
///     {<item>}:stock           "<left> <sold>"
///     {<item>}:order:<order>   "<quantity> <buyer>"
///
/// Today an item is an entity of `mall.Inventory`. Every program converts these rows, not
/// only `mall`: the nodes of a cluster may run different programs, and their replicas must
/// stay equal. So the strings remain, because they may be somebody else's.
#pragma once

#include "storage/model/record.hpp"

#include <optional>

namespace troupe::migration {

/// Returns the change of an entity's row that goes with the change of a string; none if
/// the key is not of the mall. A value that the mall cannot have written deletes the row.
[[nodiscard]] std::optional<storage::effect> mall_effect_of(const storage::effect& x);

} // namespace troupe::migration
