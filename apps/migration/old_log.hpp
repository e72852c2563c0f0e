/// For migration: reads the write-ahead log and the vote of a replica of release 0.1 (7d9aa6a), as
/// that release's recovery would. Changes nothing. Holds one log segment in memory at a time.
#pragma once

#include "actors/base/disk.hpp"
#include "apps/migration/old_wire.hpp"

#include <functional>
#include <string>
#include <vector>

namespace troupe::migration {

struct old_log {
  storage::hard_state hard; ///< The epoch (Raft term) and the vote.
  storage::position base;   ///< The position just before the first record.
  storage::position end;    ///< The position of the last readable record.

  /// `ec::corrupt` if something is missing that was durable. The other members describe what
  /// can still be read.
  error damage;
};

/// Receives the records of a frame (a batch written together), and the position of the record
/// before them. An error ends the reading, and is returned.
using old_records_visitor
  = std::function<error(const storage::position& before, std::vector<old_record>)>;

/// Visits the records from `base` to `end`. `directory` is that of the replica. A damaged log can
/// still give a result, so check its `damage`.
[[nodiscard]] expected<old_log>
read_old_log(disk& files, const std::string& directory, const old_records_visitor& visit);

/// Returns the payload of a file that is one checked block, such as CURRENT_DB. Fails with
/// `ec::not_found` or `ec::corrupt`.
[[nodiscard]] expected<byte_buffer> read_old_block(disk& files, const std::string& path);

} // namespace troupe::migration
