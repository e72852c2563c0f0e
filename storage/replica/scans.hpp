/// Range scans over the rows of a shard, at its master (`storage/model/row_scan.hpp`).
///
/// The thread of the replica must not wait for the disk, so it only copies the changes that the
/// store lacks and that the page may show. The host merges them with a snapshot of the store
/// on another thread. Meanwhile the scan waits like any other read for the proof of the
/// mastership, and until the changes are committed. Writes do not wait for scans.
///
/// This file owns `scan_count` of `replica_state`.
#pragma once

#include "storage/replica/state.hpp"

namespace troupe::storage {

/// Scans that a replica has under way. Each holds a snapshot, and changes of up to a page.
inline constexpr auto scans_at_once_max = std::size_t{32};

/// A scan is answered with Busy while the store lacks more changes of its first slot. To sort
/// them would delay other requests. Only a store that is far behind lacks so many.
inline constexpr auto scanned_changes_max = std::size_t{65'536};

/// Asks the host for the page. Returns the newest record that the store lacks and that the
/// page depends on, or 0. Returns none if the request was answered instead.
/// @pre the master owns the slot of `request`, whose command is a scan.
[[nodiscard]] std::optional<lsn> begin_scan(turn& t, const read_request& request);

/// The host has read the page.
void on_page_read(turn& t, answer page);

} // namespace troupe::storage
