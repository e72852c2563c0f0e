/// Reads the log and the vote of a replica of 7d9aa6a, and finds what a start of that
/// release would find. Changes nothing. Needs the memory of one segment.
#pragma once

#include "actors/base/disk.hpp"
#include "apps/migration/old_wire.hpp"

#include <functional>
#include <string>
#include <vector>

namespace troupe::migration {

struct old_log {
  storage::hard_state hard;
  storage::position base; ///< The log has the records behind it.
  storage::position end;

  /// `ec::corrupt` if something is missing that was durable. The other members describe what
  /// can still be read.
  error damage;
};

/// Receives the records of a frame, and the position of the record before them. An error ends
/// the reading, and is returned.
using old_records_visitor
  = std::function<error(const storage::position& before, std::vector<old_record>)>;

/// Visits the records from `base` to `end`. `directory` is that of the replica.
[[nodiscard]] expected<old_log>
read_old_log(disk& files, const std::string& directory, const old_records_visitor& visit);

/// Returns the content of a file that is one block. Fails with `ec::not_found` or
/// `ec::corrupt`.
[[nodiscard]] expected<byte_buffer> read_old_block(disk& files, const std::string& path);

} // namespace troupe::migration
