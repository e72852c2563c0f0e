/// Lets a command announce rows that it is about to use.
///
/// A read of a row in memory mostly waits until the row reaches the processor's cache. For rows
/// that are announced together, these waits overlap.
#pragma once

#include "storage/model/record.hpp"

#include <cstddef>
#include <span>
#include <string_view>

namespace troupe::storage {

/// More rows would displace each other from the processor's cache before they are used.
inline constexpr std::size_t announced_rows_max = 64;

/// A `row_view` whose rows are in a hash table also implements this.
class row_prefetcher {
public:
  row_prefetcher() = default;
  row_prefetcher(const row_prefetcher&) = delete;
  row_prefetcher& operator=(const row_prefetcher&) = delete;
  virtual ~row_prefetcher() = default;

  /// Announces the rows whose keys are `prefix` and one of the first `announced_rows_max`
  /// suffixes. It is not a read: it loads nothing, and changes no result.
  virtual void prefetch(
    slot_space in, std::string_view prefix,
    std::span<const std::string_view> suffixes) const = 0;
};

} // namespace troupe::storage
