/// Fills one page of a listing by scans (`storage/model/row_scan.hpp`), which may take several
/// shards.
///
/// A cursor names a slot and a key, and nothing about nodes or shards. Each page continues
/// there, so a row that exists during the whole listing comes exactly once.
#pragma once

#include "actors/base/time.hpp"
#include "router/data/rows_answered.hpp"
#include "storage/model/row_scan.hpp"

#include <cstddef>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace troupe::router {

struct row_listing {
  /// Its `from` and limits are ignored.
  storage::row_scan what;
  slot first{0};
  std::string cursor{};        ///< Empty: the first page.
  std::size_t count_max = 100; ///< More than `storage::scan_rows_max` counts as that.

  /// Changes that replace stored rows, by their whole keys. None: the row is deleted.
  /// @pre there are none, or the listing has one slot.
  std::map<std::string, std::optional<std::string>> unsaved{};
};

struct listed_page {
  std::vector<storage::scanned_row> rows; ///< Ascending by slot and key.
  std::string next;                       ///< A cursor. Empty: no rows follow.
};

struct listing_tools {
  std::function<void(data_read_request, rows_answered)> read;
  std::function<time_point()> now;
  time_point deadline;
};

/// Calls `done` once, perhaps at once. When half of the time has passed, the page ends where
/// the scans have arrived, even if it has no row.
///
/// Fails with ec::invalid_argument for a count of 0 or a cursor of another listing, as
/// `storage::decode_page` does, and as reads do.
void list_rows(
  row_listing what, listing_tools with, std::function<void(expected<listed_page>)> done);

} // namespace troupe::router
