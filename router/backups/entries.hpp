/// What the catalog remembers of backups and restores.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::router {

inline constexpr auto backup_entry_key = "backup";
inline constexpr auto restore_entry_key = "restore";

/// Whether the entry of the catalog describes the old cluster, and not what people have set.
[[nodiscard]] bool is_of_old_cluster(std::string_view key);

/// Returns the time in the entry of the last backup, in milliseconds since 1970.
[[nodiscard]] std::uint64_t time_of_backup(std::string_view entry);

/// Returns the directory of the backup, if the entry says that its restore has not ended.
[[nodiscard]] std::optional<std::string> restore_under_way(std::string_view entry);

} // namespace troupe::router
