/// Paged range scans over a shard's rows, at its Raft leader (`storage/model/row_scan.hpp`).
///
/// The replica's thread must not block, so it only copies the page's changes that the database
/// (*store*) lacks. The replica's actor merges them with a snapshot of the store on another thread.
/// Meanwhile the scan waits, like any read, until the leadership is confirmed and the changes are
/// committed. Writes do not wait for scans.
/// A `turn` has the replica's state and one event's output. Owns `replica_state::scan_count`.
#pragma once

#include "storage/replica/state.hpp"

namespace troupe::storage {

/// Scans that a replica has under way. Each holds a snapshot, and changes of up to a page.
inline constexpr auto scans_at_once_max = std::size_t{32};

/// A scan is answered with Busy while the store lacks more changes of its first slot. To sort
/// them would delay other requests. Only a store that is far behind lacks so many.
inline constexpr auto scanned_changes_max = std::size_t{65'536};

/// Asks the actor to read the page. Returns the log index of the newest unapplied record that the
/// page depends on, or 0. Returns none if the request was rejected instead.
/// @pre this replica leads and owns the hash slot of `request`, whose command is a scan.
[[nodiscard]] std::optional<lsn> begin_scan(turn& t, const read_request& request);

/// Takes the page that the actor has read, as the reply of the waiting scan.
void on_page_read(turn& t, answer page);

} // namespace troupe::storage
