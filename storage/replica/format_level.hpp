/// When a shard begins to use newer formats.
///
/// While a cluster is updated, some of its nodes run an earlier version. So the log contains
/// only what its format level allows, and the level is part of the CONFIG record. A slave
/// says in `subscribe` which level its program supports. The master raises the level when it
/// has heard from all members.
#pragma once

#include "storage/replica/state.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace troupe::storage {

/// Appends a CONFIG with a higher format level if all members have supported it for long
/// enough. Called with each beat.
/// @pre this replica is the master.
void raise_format(turn& t);

/// Does that before the first beat if the shard is new, so that its first writes have the level.
/// @pre this replica is the master.
void raise_first_format(turn& t);

/// Raises the level without waiting for `format_after`, because somebody needs a feature of it.
/// Returns false if not all members are known to support the level.
/// @pre this replica is the master.
[[nodiscard]] bool demand_format(turn& t, std::uint32_t level);

/// Returns why this replica must not use a log with this record, or none. That is the case
/// if an earlier version of the program runs again after the level was raised.
[[nodiscard]] std::optional<std::string>
unsupported_format(const replica_state& s, const record& x);

/// Returns why this replica must not use a log with this CONFIG, or none.
[[nodiscard]] std::optional<std::string>
unsupported_format(const replica_state& s, const shard_config& x);

/// Whether `why` is one of these reasons. Such a replica is whole, and must not be replaced.
[[nodiscard]] bool needs_later_version(std::string_view why);

} // namespace troupe::storage
