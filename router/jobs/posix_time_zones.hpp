/// The time zones that this machine knows.
#pragma once

#include "actors/base/error.hpp"
#include "router/jobs/time_zone.hpp"

#include <map>
#include <memory>
#include <string>

namespace troupe::jobs {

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
