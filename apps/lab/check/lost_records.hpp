/// Finds acknowledged writes among the records that replicas cut off their logs and
/// stored in `lost+found`.
///
/// A write may be there although it is not lost: its master had no majority, and the next
/// master executed the repeated request. Then a log has the write, too.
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
  written_values kept; ///< In the log of any replica.
  written_values lost; ///< In `lost+found` of any replica.
  /// A log no longer has its first records. So `kept` is incomplete.
  bool shortened = false;
};

/// Adds the values that `x` puts to `result`.
void add_values(const storage::record& x, written_values& result);

/// Adds the records of all replicas in a node's data directory. Fails when one cannot be
/// read.
/// @pre the node does not run.
[[nodiscard]] error
add_records(const std::string& data_directory, replica_records& result);

/// Finds violations of `nothing_lost`.
/// @pre values are unique.
[[nodiscard]] violations check_lost_records(const history& all, const replica_records& x);

} // namespace troupe::lab
