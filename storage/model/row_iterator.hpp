/// Walks through the rows of a view, for scans that jump from slot to slot.
#pragma once

#include "storage/model/record.hpp"

#include <string>
#include <string_view>

namespace troupe::storage {

/// All functions may wait for the disk, and throw `unreadable_row`.
class row_iterator {
public:
  row_iterator() = default;
  row_iterator(const row_iterator&) = delete;
  row_iterator& operator=(const row_iterator&) = delete;
  virtual ~row_iterator() = default;

  /// Goes to the first row of `in` whose key is not less than `from`. Returns false if there
  /// is none before `end`. An empty `end` is behind all keys.
  [[nodiscard]] virtual bool
  seek(slot_space in, std::string_view from, std::string_view end)
    = 0;

  /// Returns false if no row follows before the `end` of the last `seek`.
  [[nodiscard]] virtual bool next() = 0;

  /// @pre the last `seek` or `next` has returned true.
  [[nodiscard]] virtual std::string_view key() const = 0;
  [[nodiscard]] virtual row value(bool with_bytes) const = 0;
};

/// Returns the least key behind all that begin with `prefix`; empty if there is none.
[[nodiscard]] std::string key_behind(std::string_view prefix);

} // namespace troupe::storage
