/// Decides which rows of one hash slot the restore of a backup changes.
///
/// A value of the backup replaces the cluster's value of the same name as a whole, and all other
/// values stay. These values have several rows:
///
/// - A Redis hash gets a new *family* (the id that groups its rows), and the old family ends. So do
///   other values with a family. A small hash stays one row if the shard's format level (storage
///   format version) allows that.
/// - A numbered Redis database in this slot loses the keys that the backup lacks, because its
///   index and its counts are those of the backup.
/// - An entity (virtual actor) loses the rows, replies and unsent messages that the backup lacks.
/// - The ZooKeeper tree gets only persistent znodes; each write empties its head (fencing) row.
/// - A scheduled job loses the unsent messages that the backup does not have.
///
/// Each row is changed once at most, so the changes may be executed in any order and repeated.
/// After an interruption, the plan for the rows as they are then leads to the same values.
///
/// Does no I/O. Memory: 16 bytes for each hash of the slot.
#pragma once

#include "storage/model/evaluator.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <vector>

namespace troupe::router {

/// Executes one batch of row puts and deletes. An error stops `restore_slot`.
using restore_writer = std::function<error(std::vector<storage::effect>)>;

struct slot_restore {
  slot in;
  const storage::row_view* backup = nullptr;
  const storage::row_view* present = nullptr; ///< Current rows; must not change.

  /// Replies of entities expire no earlier. A message in the backup may have been executed
  /// already, and only the reply prevents that it is executed again.
  std::uint64_t replies_expire_at_ms = 0;

  std::size_t write_bytes_max = std::size_t{256} << 10; ///< A single row may be larger.

  std::uint32_t format = storage::newest_format; ///< The shard has at least this level.
  std::uint64_t hash_seed = 0; ///< For small hashes that `format` makes into families.
};

/// Fails with ec::version_mismatch if a shard of this format level must not have the row.
[[nodiscard]] error
check_restorable(storage::space in, const storage::row& x, std::uint32_t format);

/// Computes the changes and passes them to `write`. Returns the number of backup rows passed.
[[nodiscard]] expected<std::size_t>
restore_slot(const slot_restore& what, const restore_writer& write);

} // namespace troupe::router
