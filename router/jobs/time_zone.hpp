/// Local time: how far it is ahead of UTC, and when that changes.
///
/// The library Abseil knows the zones. This is what schedules need of it, in the types of
/// std::chrono. `posix_time_zones.hpp` finds a zone by its name.
#pragma once

#include <chrono>
#include <memory>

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

  struct rules; // In `time_zone_rules.hpp`.

  /// UTC.
  time_zone();

  explicit time_zone(const rules& x);

  [[nodiscard]] span at(std::chrono::sys_seconds x) const;

  /// Returns the first moment at which clocks show `x`. If they skip it, returns the end
  /// of the gap.
  [[nodiscard]] std::chrono::sys_seconds to_utc(std::chrono::local_seconds x) const;

private:
  std::shared_ptr<const rules> rules_;
};

} // namespace troupe::jobs
