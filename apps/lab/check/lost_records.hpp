/// A check of the fault test `troupe chaos`: finds acknowledged writes among the records that
/// replicas truncated from their logs and saved in `lost+found`. A write may be there although it
/// is not lost: its master had no majority, and the next master executed the repeated request. Then
/// a log has the write, too.
#pragma once

#include "apps/lab/check/history.hpp"
#include "storage/model/record.hpp"

#include <set>
#include <string>
#include <utility>

namespace troupe::lab {

/// Pairs of a key and the value that a write put at its end: the value of a register,
/// or an element of a list.
using written_values = std::set<std::pair<std::string, std::string>>;

struct replica_records {
  written_values kept;    ///< In the log of any replica.
  written_values lost;    ///< In `lost+found` of any replica.
  bool shortened = false; ///< A log lacks its first records: `kept` is incomplete.
};

/// Adds the values that the log record `x` writes to `result`.
void add_values(const storage::record& x, written_values& result);

/// Adds the records of all replicas in a node's data directory. Fails when one cannot be read.
/// @pre the node does not run.
[[nodiscard]] error
add_records(const std::string& data_directory, replica_records& result);

/// Reports acknowledged writes that are in `x.lost` but not in `x.kept`; nothing if `x.shortened`.
/// @pre values are unique.
[[nodiscard]] violations check_lost_records(const history& all, const replica_records& x);

} // namespace troupe::lab
