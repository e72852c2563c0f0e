/// The inside of a `time_zone`. Only sources include this, so that others are spared Abseil.
#pragma once

#include "router/jobs/time_zone.hpp"

#include <absl/time/time.h>

namespace troupe::jobs {

struct time_zone::rules {
  absl::TimeZone zone;
};

} // namespace troupe::jobs
