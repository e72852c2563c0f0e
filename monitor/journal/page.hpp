/// The journal is stored in pages. When there are `pages_max`, each new one replaces the
/// oldest.
#pragma once

#include "monitor/journal/event.hpp"

#include <cstddef>
#include <cstdint>
#include <vector>

namespace troupe::monitor {

struct journal_page {
  std::uint64_t number = 0;
  std::vector<journal_event> events; ///< In the order in which they were stored.

  static constexpr auto pages_max = std::uint64_t{128};
  static constexpr auto events_max = std::size_t{100};

  friend bool operator==(const journal_page&, const journal_page&) = default;
};

/// Adds `events` behind those of `current`. Leaves out events that the two newest pages
/// have already. Returns `current` and the pages that follow it; nothing if nothing
/// changes.
[[nodiscard]] std::vector<journal_page> with_events(
  const journal_page& previous, journal_page current,
  const std::vector<journal_event>& events);

} // namespace troupe::monitor
