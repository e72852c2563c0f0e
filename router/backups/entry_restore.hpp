/// Plans how the restore of a backup changes the catalog (the cluster's key-value metadata), by the
/// rules of router/data/entry_kinds.hpp. Entries that the backup lacks stay. A *drill* is a trial
/// restore: entries that make nodes use external servers wait below `drill/` until `plan_release`.
/// Does no I/O. After an interruption, planning again leads to the same result.
#pragma once

#include "storage/catalog/catalog.hpp"

#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::router {

/// Values by key.
using backup_entries = std::map<std::string, std::string>;

struct entry_plan {
  /// A message for operators about the result.
  struct note {
    std::string journal_kind; ///< Its category in the cluster's event log.
    std::string text;
  };

  /// A step begins when all writes of the one before have succeeded.
  std::vector<std::vector<storage::catalog_command>> steps;
  std::vector<note> notes;
};

/// Returns the key under which a backup's entry is restored: `key` without a prefix `drill/`.
[[nodiscard]] std::string_view key_to_restore(std::string_view key);

/// Fails with ec::version_mismatch if an entry is of no known kind.
[[nodiscard]] error check_kinds(const backup_entries& backup);

/// Plans the writes that restore `backup`. `present` holds all current entries of the cluster.
/// @pre `check_kinds` finds nothing.
[[nodiscard]] entry_plan plan_restore(
  const backup_entries& backup, const std::vector<storage::catalog_entry>& present);

/// Plans the writes that end a drill, by restoring the parked entries.
[[nodiscard]] entry_plan plan_release(const std::vector<storage::catalog_entry>& present);

/// Describes what the restored cluster would do to external systems, such as order certificates.
[[nodiscard]] std::vector<std::string> outside_actions(const backup_entries& backup);

/// Whether the row write `x` in hash slot `in` would lower an SQL id counter, so that ids repeat.
[[nodiscard]] bool
sets_ids_back(const storage::effect& x, slot in, const storage::row_view& present);

} // namespace troupe::router
