/// Time zones for cron schedules, read from the zoneinfo files of this machine. A zone says how far
/// local time is ahead of UTC, and when that changes. Abseil does the work.
#pragma once

#include "actors/base/error.hpp"

#include <chrono>
#include <map>
#include <memory>
#include <string>

namespace troupe::jobs {

class time_zone {
public:
  /// A period in which local time is ahead of UTC by `offset`. The next period has the same offset
  /// if only the zone's abbreviation changes.
  struct span {
    std::chrono::sys_seconds begin;
    std::chrono::sys_seconds end; ///< The first second after it.
    std::chrono::seconds offset;
  };

  struct rules; // Keeps Abseil out of this header.

  time_zone(); ///< UTC.

  explicit time_zone(const rules& x);

  /// Returns the period that contains `x`.
  [[nodiscard]] span at(std::chrono::sys_seconds x) const;

  /// Returns the first moment at which clocks show `x`. If they skip it, returns the end
  /// of the gap.
  [[nodiscard]] std::chrono::sys_seconds to_utc(std::chrono::local_seconds x) const;

private:
  std::shared_ptr<const rules> rules_;
};

using time_zone_ptr = std::shared_ptr<const time_zone>;

/// Reads a file in the format of /usr/share/zoneinfo. Fails with ec::corrupt.
/// @pre `path` is absolute, and one of a bounded set: Abseil remembers each path and its result,
/// also a failure, until the process ends.
[[nodiscard]] expected<time_zone> read_time_zone(const std::string& path);

/// Reads each time zone once, so that a node uses the same data until it restarts. Not
/// thread-safe.
class time_zones {
public:
  /// `name` is like "Europe/Berlin"; empty: UTC. Fails with ec::not_found, or as
  /// `read_time_zone`.
  [[nodiscard]] expected<time_zone_ptr> find(const std::string& name);

private:
  std::map<std::string, time_zone_ptr> known_;
};

} // namespace troupe::jobs
