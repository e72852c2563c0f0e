/// Raises a shard's *format level*, the version of its Raft log format, after a rolling upgrade.
/// Some nodes may still run an earlier version, so the log contains only what its level allows. The
/// level is part of CONFIG, Raft's configuration record. Each follower reports the level that it
/// supports, and the master (leader) raises the level when it has heard from all members. A `turn`
/// holds the replica's state, output and time for one event.
#pragma once

#include "storage/replica/state.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace troupe::storage {

/// Appends a CONFIG with a higher level if all members have supported it for the configured time
/// `format_after`. Called with each heartbeat.
/// @pre this replica is the master.
void raise_format(turn& t);

/// Calls `raise_format` early if the shard is new, so that its first writes have the level.
/// @pre this replica is the master.
void raise_first_format(turn& t);

/// Raises the level without waiting for `format_after`, because somebody needs a feature of it.
/// Returns false if not all members are known to support the level. True does not mean that it is
/// raised, as another CONFIG may be pending: call again until the committed CONFIG has the level.
/// @pre this replica is the master.
[[nodiscard]] bool demand_format(turn& t, std::uint32_t level);

/// Returns why this replica must not use a log with this record, or none. That is the case
/// if an earlier version of the program runs again after the level was raised.
[[nodiscard]] std::optional<std::string>
unsupported_format(const replica_state& s, const record& x);

/// Returns why this replica must not use a log with this CONFIG, or none.
[[nodiscard]] std::optional<std::string>
unsupported_format(const replica_state& s, const shard_config& x);

/// Whether `why` came from `unsupported_format`. The replica is intact, and must not be replaced.
[[nodiscard]] bool needs_later_version(std::string_view why);

} // namespace troupe::storage
