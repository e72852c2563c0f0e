/// Local time: how far it is ahead of UTC, and when that changes.
///
/// The library cctz knows the zones. This is what schedules need of it, in the types of
/// std::chrono. `posix_time_zones.hpp` finds a zone by its name.
#pragma once

#include <chrono>

#include <cctz/time_zone.h>

namespace troupe::jobs {

class time_zone {
public:
  /// A time in which the local time is ahead of UTC by `offset`. The next one has the same
  /// offset if only the zone's abbreviation changes.
  struct span {
    std::chrono::sys_seconds begin;
    std::chrono::sys_seconds end; ///< The first second after it.
    std::chrono::seconds offset;
  };

  /// UTC.
  time_zone() = default;

  explicit time_zone(cctz::time_zone rules) : rules_{rules} {}

  [[nodiscard]] span at(std::chrono::sys_seconds x) const;

  /// Returns the first moment at which clocks show `x`. If they skip it, returns the end
  /// of the gap.
  [[nodiscard]] std::chrono::sys_seconds to_utc(std::chrono::local_seconds x) const;

private:
  cctz::time_zone rules_;
};

} // namespace troupe::jobs
