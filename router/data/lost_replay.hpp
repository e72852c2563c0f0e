/// Decides how *lost records* are written again: writes that a failover has cut from a replica's
/// log (`storage/log/lost_records.hpp`).
///
/// A row is written only if nobody has changed it since the records were lost. The versions of
/// rows show that: a row that was last written by a record which all replicas have is as old as
/// that record. If one row of a record has changed, the whole record is left out, because its
/// rows may depend on each other. A row that does not exist counts as unchanged, although it
/// may have been deleted since. A patch (a delta to a row) is written as a whole row, and only if
/// its base row is there. The rows of a family, such as the fields of a hash, fit only together, so
/// a record that changes one is also left out if it shares a row with an earlier skipped record,
/// or if the family has been deleted. Records of a restore skip the check for deleted families.
/// For each record in log order: read its `rows_of`, send the write that `again` returns, then call
/// `written` or `left_out`. Does no I/O and is not thread-safe.
#pragma once

#include "storage/model/evaluator.hpp"
#include "storage/model/record.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <vector>

namespace troupe::router {

class lost_replay {
public:
  /// `common` is the log sequence number (LSN) of the last record before the lost ones.
  explicit lost_replay(lsn common) : common_{common} {}

  /// Returns the rows whose versions must be known before the record can be written again.
  [[nodiscard]] static std::vector<storage::row_place>
  rows_of(const storage::write_record& x);

  /// Whether `again` needs the bytes of the rows, too.
  [[nodiscard]] static bool needs_bytes(const storage::write_record& x);

  /// Returns the lost write `x`, ready to be sent again, or none if one of its rows has
  /// changed since. `at` is the LSN of the lost write. `found` are the present `rows_of(x)`,
  /// none for those that do not exist. They have their bytes if `needs_bytes`.
  [[nodiscard]] std::optional<storage::conditional_write> again(
    const storage::write_record& x, lsn at,
    const std::vector<std::optional<storage::row>>& found) const;

  /// The record was written again, with this version. Later ones may change the same rows.
  void written(const storage::write_record& x, std::uint64_t version);

  /// The record was not written again.
  void left_out(const storage::write_record& x);

private:
  /// The versions of a row that was written again.
  struct own_row {
    std::uint64_t lost = 0;
    std::uint64_t now = 0;
  };

  lsn common_;
  std::map<storage::row_place, own_row> own_;
  std::set<storage::row_place> left_out_;
};

} // namespace troupe::router
