/// Fills the pages in which a master exports the data of slots.
///
/// Pages have whole rows, never patches: the target may have a newer row than a patch was made
/// for, and a mover of an earlier version could not pass one on.
#pragma once

#include "storage/model/requests.hpp"
#include "storage/replica/state.hpp"

#include <optional>

namespace troupe::storage {

/// Finds the applied records behind the cursor that change the slots, about one page of them.
/// Returns none if they are not in memory any more.
[[nodiscard]] std::optional<exported_changes>
find_changes(const replica_state& s, const slot_export& x);

/// Whether a page of these changes needs the stored rows.
[[nodiscard]] bool has_patches(const exported_changes& x);

/// @param rows have at least these changes; may be null unless there are patches
[[nodiscard]] slot_reply
export_changes(const slot_export& x, const exported_changes& found, const row_view* rows);

[[nodiscard]] slot_reply export_clients(const replica_state& s, const slot_export& x);
[[nodiscard]] slot_reply export_stored_rows(const slot_export& x, const row_view& rows);

} // namespace troupe::storage
