/// Decides whether a snapshot (*copy*) is still good after a long transfer, or must be made anew.
/// A new copy costs much: each file that RocksDB has compacted meanwhile is sent again.
#pragma once

#include "storage/model/position.hpp"

#include <algorithm>

namespace troupe::storage {

/// Whether the receiver of a copy up to `copied` can expect to get the next records from the log.
/// The last deleted record of that log was `base_then` when the copy was made, and is `base_now`.
/// The receiver must still check the copy, so the log has to last for as long again.
[[nodiscard]] inline bool log_outlasts_copy(lsn copied, lsn base_then, lsn base_now) {
  const auto deleted_count = base_now.value() - std::min(base_then, base_now).value();
  return base_now.value() + deleted_count <= copied.value();
}

} // namespace troupe::storage
