/// The messages of ledger.proto, and what the books and their audit agree on.
#pragma once

#include <chrono>
#include <cstddef>

#include <ledger.pb.h>

namespace troupe::ledger {

using v1::Entry;
using v1::Place;
using v1::Volume;

inline constexpr auto archive_name = "archive";

/// A book has a row for each of its last entries.
inline constexpr auto kept_row_count = 6;

/// A timer with this delay is due after the end of every run, whatever its clocks do.
inline constexpr auto endless_delay = std::chrono::milliseconds{std::chrono::days{30}};

/// The code with which an entry is refused.
inline constexpr auto refusal_code = "refused";

/// Returns the place of the entry with this number; with 0, that of an empty book.
[[nodiscard]] inline Place place_in(const Volume& x, int number) {
  auto result = Place{};
  if (number > 0) {
    result.set_id(x.ids(number - 1));
    result.set_first_id(x.ids(0));
    result.set_number(static_cast<std::size_t>(number));
  }
  return result;
}

} // namespace troupe::ledger
