/// Writes lost records (`storage/log/lost_records.hpp`) in a form that people and scripts can read.
#pragma once

#include "storage/log/lost_records.hpp"

#include <string>
#include <string_view>

namespace troupe::router {

/// Returns "keys", "app", "outbox" or "fields".
[[nodiscard]] std::string_view name_of_space(storage::space x);

/// Writes a file with one line of JSON for each record, beside the records, and returns its path.
/// docs/reference/damage.md describes the lines. Blocks on the disk.
[[nodiscard]] expected<std::string> export_lost_range(
  disk& files, const std::string& shards_folder, const storage::lost_range& range);

} // namespace troupe::router
