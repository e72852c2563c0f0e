/// The cursors of SCAN in the spread database.
///
/// A cursor has a slot and 39 bits of a hash of the next key, the *mark*. So it is below 2^53,
/// which JavaScript can hold. The node that has made it remembers the key for some time. Any other
/// node looks for a key with that mark in the slot, and begins the slot again if there is none.
///
/// Not thread-safe.
#pragma once

#include "storage/model/row_scan.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>

namespace troupe::router::redis {

[[nodiscard]] std::uint64_t spread_cursor_of(const storage::scan_place& x);

/// Returns none if no slot has such a cursor.
[[nodiscard]] std::optional<slot> slot_of_cursor(std::uint64_t cursor);

class spread_cursors {
public:
  /// Returns the cursor. Forgets the oldest ones if necessary.
  std::uint64_t remember(const storage::scan_place& x);

  /// Returns none if the key must be looked for.
  /// @pre the cursor has a slot.
  [[nodiscard]] std::optional<storage::scan_place> find(std::uint64_t cursor) const;

private:
  std::map<std::uint64_t, std::string> keys_;
  std::deque<std::uint64_t> by_age_;
  std::size_t bytes_ = 0;
};

} // namespace troupe::router::redis
