/// The report of a chaos run: one page that works without a network.
#pragma once

#include "apps/lab/chaos/run_record.hpp"

#include <string>

namespace troupe::lab {

/// What the page shows, as JSON. Times are in seconds since the run's start.
[[nodiscard]] std::string report_json(const run_record& x);

/// `page.html` with that JSON in it.
[[nodiscard]] std::string report_page(const run_record& x);

} // namespace troupe::lab
